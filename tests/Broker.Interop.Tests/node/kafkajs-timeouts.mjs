// kafkajs keeps using a connection after its requests have timed out, so it never leaves a host that died silently.
// This closes the connections to such a broker:
//
//   const kafka = new Kafka({ brokers, socketFactory, requestTimeout: 3000 })
//   const producer = closeOnTimeout(kafka.producer())
import net from 'node:net'
import tls from 'node:tls'

const brokerOf = new Map()

export function socketFactory ({ host, port, ssl, onConnect }) {
  const socket = ssl
    ? tls.connect({ host, port, servername: net.isIP(host) ? undefined : host, ...ssl }, onConnect)
    : net.connect({ host, port }, onConnect)
  brokerOf.set(socket, `${host}:${port}`)
  return socket.setKeepAlive(true, 60_000).on('close', () => brokerOf.delete(socket))
}

/** Takes a producer, a consumer or an admin client, and returns it. */
export function closeOnTimeout (client) {
  client.on(client.events.REQUEST_TIMEOUT, ({ payload }) => {
    for (const [socket, broker] of brokerOf) {
      if (broker === payload.broker) socket.destroy(new Error('a request to this broker timed out'))
    }
  })
  return client
}
