/**
 * Images of 3 x 2 pixels as Pillow writes them: red, green, blue; black, white, grey. In `transparent`, red has an alpha of 0 and green one
 * of 128. The second frame of `animated` is inverted.
 */
const files = {
  lossless: 'UklGRjgAAABXRUJQVlA4TCwAAAAvAkAAAC8gECBIV25DQFB03XICAYJ05eY/QGxybBUoZBsBDt1LciIX0f8YXw==',
  lossy:
    'UklGRnAAAABXRUJQVlA4IGQAAACwAgCdASoDAAIAAIAIJagCdLoAyQDJABygBmVWbUAA/vG/gPwv+xfNF/6Lf/+i38dviW8tSI8y' +
    '/R/iyA+D/9bs/50r+RX04f/5ze/9bs/50r+RX04f/zm99UMg1t5YV26XRAAA',
  turned:
    'UklGRmwAAABXRUJQVlA4WAoAAAAIAAAAAgAAAQAAVlA4TCwAAAAvAkAAAC8gECBIV25DQFB03XICAYJ05eY/QGxybBUoZBsBDt1L' +
    'ciIX0f8YX0VYSUYaAAAATU0AKgAAAAgAAQESAAMAAAABAAYAAAAAAAA=',
  transparent: 'UklGRkIAAABXRUJQVlA4TDYAAAAvAkAAEC8gECBIV26DQNLGNX/zE0jauOZvfgJJmy353vwBx/lQnrUFhWwjwKF7Pc7lIvof5wo=',
  animated:
    'UklGRroAAABXRUJQVlA4WAoAAAACAAAAAgAAAQAAQU5JTQYAAAAAAAAAAABBTk1GQgAAAAAAAAAAAAIAAAEAAAAAAAJWUDhMKgAA' +
    'AC8CQAAALyAQIKRTbkNAUPSc6QIBgnPn5j9AbOpYNhAIUMaKKwaJ6H/MF0FOTUZEAAAAAAAAAAAAAgAAAQAAAAAAAFZQOEwrAAAA' +
    'LwJAAAAvIBAgpFNuQ0BQ9JzpAgGCc+fmP8DN0pkwKEjbgMXdE7SI/sc7AwA=',
};

export const webp = (kind: keyof typeof files): Buffer => Buffer.from(files[kind], 'base64');
