// An OpenID provider on a free loopback port. Prints its issuer, and ends when standard input closes.
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import Provider from 'oidc-provider'

const server = createServer().listen(0, '127.0.0.1')
await once(server, 'listening')
const issuer = `http://127.0.0.1:${server.address().port}`
const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
const [id, secret] = process.argv.slice(2)
const provider = new Provider(issuer, {
  clients: [{ client_id: id, client_secret: secret, grant_types: ['client_credentials'], response_types: [] }],
  jwks: { keys: [privateKey.export({ format: 'jwk' })] },
  ttl: { ClientCredentials: 600 },
  features: {
    devInteractions: { enabled: false },
    clientCredentials: { enabled: true },
    resourceIndicators: {
      defaultResource: () => 'urn:broker',
      getResourceServerInfo: () => ({ scope: '', audience: 'broker', accessTokenFormat: 'jwt' })
    }
  }
})
server.on('request', provider.callback())
console.log(issuer)
process.stdin.on('end', () => process.exit()).resume()
