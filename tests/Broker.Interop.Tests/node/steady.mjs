// The Node.js clients, with the arguments and the output of python/steady.py.
// Consumers read uncommitted records, so that another process's open transaction does not block them.
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { closeOnTimeout, socketFactory } from './kafkajs-timeouts.mjs'

const [library, addresses, name, json, ...topics] = process.argv.slice(2)
const settings = JSON.parse(json)
const brokers = addresses.split(',')
const PAUSE = 500
let count = 0

const nextValue = () => Buffer.from(`${name}-${count++}`)
const ok = (operation, key) => console.log(`ok ${operation} ${key}`)

// Consecutive names have consecutive hashes, so each of three coordinators gets one.
const groupsOf = topic => [...'abc'].map(letter => `${name}-${topic}-${letter}`)

async function repeat (operation, step) {
  for (;;) {
    await step().catch(error => console.log(`error ${operation} ${error.message}`))
    await sleep(PAUSE)
  }
}

function write (topic, partitions, send) {
  for (let partition = 0; partition < partitions; partition++) {
    repeat('write', async () => {
      await send({ topic, partition, value: nextValue() })
      ok('write', `${topic}/${partition}`)
    })
  }
}

async function kafkajs (topic, partitions) {
  const { Kafka, logLevel } = (await import('kafkajs')).default
  const kafka = new Kafka({ brokers, socketFactory, logLevel: logLevel.NOTHING, ...settings })
  const producer = closeOnTimeout(kafka.producer())
  await producer.connect()
  write(topic, partitions, message => producer.send({ topic, messages: [message] }))
  for (const groupId of groupsOf(topic)) {
    repeat('read', async () => {
      const retry = { ...settings.retry, restartOnFailure: async () => false }
      const consumer = closeOnTimeout(
        kafka.consumer({ groupId, minBytes: 100_000, readUncommitted: true, ...settings, retry }))
      const crash = new Promise(resolve => consumer.on(consumer.events.CRASH, resolve))
      consumer.on(consumer.events.COMMIT_OFFSETS, () => ok('commit', `${topic}/${groupId}`))
      await consumer.connect()
      await consumer.subscribe({ topics: [topic] })
      await consumer.run({ eachBatch: async ({ batch }) => ok('read', `${topic}/${groupId}/${batch.partition}`) })
      throw (await crash).payload.error
    })
  }
}

async function platformatic (topic, partitions) {
  const { Consumer, Producer } = await import('@platformatic/kafka')
  const options = { clientId: name, bootstrapBrokers: brokers, ...settings }
  const producer = new Producer(options)
  write(topic, partitions, message => producer.send({ messages: [message] }))
  for (const groupId of groupsOf(topic)) {
    const consumer = new Consumer({ groupId, minBytes: 100_000, isolationLevel: 0, ...options })
    consumer.on('error', error => console.log(`error read ${error.message}`))
    let last
    repeat('commit', async () => last?.commit().then(() => ok('commit', `${topic}/${groupId}`)))
    // A stream ends when its retries are used up, and the application starts another.
    repeat('read', async () => {
      const stream = await consumer.consume({ topics: [topic], autocommit: false, mode: 'committed' })
      if (consumer.topics.get(topic) === 1) consumer.topics.track(topic)
      stream.on('data', record => {
        last = record
        ok('read', `${topic}/${groupId}/${record.partition}`)
      })
      await finished(stream)
    })
  }
}

async function rhea () {
  let attempt = 0
  const details = () => {
    const [host, port] = brokers[attempt++ % brokers.length].split(':')
    return { host, port }
  }
  const connection = (await import('rhea')).default.connect({ connection_details: details, ...settings })
  const sender = connection.open_sender(name)
  connection.open_receiver(name)
  connection.on('accepted', () => ok('write', 'queue'))
  connection.on('message', () => ok('read', 'queue'))
  repeat('write', async () => sender.sendable() && sender.send({ body: nextValue(), durable: true }))
}

process.stdin.on('end', () => process.exit()).resume()
if (library === 'rhea') await rhea()
for (const [topic, partitions] of topics.map(each => each.split(':'))) {
  await { kafkajs, platformatic }[library](topic, Number(partitions))
}
