// Writes one record over a secured connection and prints it as it is read back. Takes librdkafka's keys as JSON.
import { readFileSync } from 'node:fs'
import kafkajs from 'kafkajs'

const config = JSON.parse(readFileSync(0, 'utf8'))
const topic = process.argv[2]
const file = key => config[key] && readFileSync(config[key])

async function oauthBearerProvider () {
  const client = `${config['sasl.oauthbearer.client.id']}:${config['sasl.oauthbearer.client.secret']}`
  const response = await fetch(config['sasl.oauthbearer.token.endpoint.url'], {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(client)}` },
    body: new URLSearchParams({ grant_type: 'client_credentials' })
  })
  return { value: (await response.json()).access_token }
}

const kafka = new kafkajs.Kafka({
  brokers: [config['bootstrap.servers']],
  logLevel: kafkajs.logLevel.NOTHING,
  connectionTimeout: 30000,
  ssl: { ca: file('ssl.ca.location'), cert: file('ssl.certificate.location'), key: file('ssl.key.location') },
  sasl: config['sasl.mechanism'] && {
    mechanism: config['sasl.mechanism'],
    username: config['sasl.username'],
    password: config['sasl.password'],
    oauthBearerProvider
  }
})
const producer = kafka.producer()
await producer.connect()
await producer.send({ topic, messages: [{ value: 'hello' }] })
const consumer = kafka.consumer({ groupId: topic })
await consumer.connect()
await consumer.subscribe({ topic, fromBeginning: true })
await consumer.run({ eachMessage: async ({ message }) => process.stdout.write(message.value, () => process.exit()) })
