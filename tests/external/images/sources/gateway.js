// Accepts an order once etcd, the S3 store, Redis and the relay have it.
const http = require('http')
const net = require('net')

function send (method, url, body) {
  return new Promise((resolve, reject) => {
    const request = http.request(url, { method, agent: false, timeout: 2000 }, (response) => {
      response.resume()
      response.statusCode < 300 ? resolve() : reject(new Error(`${url}: ${response.statusCode}`))
    })
    request.on('timeout', () => request.destroy()).on('error', reject).end(body)
  })
}

function cache (id) {
  return new Promise((resolve, reject) => {
    const socket = net.connect(6379, 'cache').on('error', reject).on('close', () => reject(new Error('Redis has not stored it')))
    socket.on('data', (reply) => { if (reply.includes(':')) resolve(); socket.end() }).write(`SADD orders ${id}\r\n`)
  })
}

http.createServer(async (request, response) => {
  const id = Buffer.concat(await request.toArray()).toString()
  try {
    await send('POST', 'http://etcd:2379/v3/kv/put', JSON.stringify({ key: btoa(id), value: '' }))
    await send('PUT', `http://s3:9000/orders/${id}`, id)
    await cache(id)
    await send('POST', `http://relay:7000/${id}`)
  } catch (error) {
    console.log(`${id}: ${error.message}`)
    response.statusCode = 503
  }
  response.end()
}).listen(3000, '::')
