// The program in test containers: responds with hello over HTTP, and logs the requests, until it is stopped.
import { createServer } from 'node:http';

const server = createServer((request, response) => {
  console.log(`${request.method} ${request.url}`);
  response.end(`hello from ${process.env.POD_NAME ?? 'a pod'}\n`);
});
server.listen(8080, () => console.log('listening'));
process.on('SIGTERM', () => process.exit(0));
