// The API server: serves the object store to Kubernetes clients over HTTPS on loopback. The caller provides certificate, token,
// objects, kinds and access to running pods.
export { type Certificate, newCertificate } from './certificate.ts';
export { type Authenticator, administrator, anyOf, newToken } from './credentials.ts';
export { type RunningServer, type ServerOptions, startServer } from './server.ts';
