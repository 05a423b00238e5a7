using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Broker.Chaos.Network;

/// <summary>The certificates of a run's own brokers, with which its client proxy terminates TLS.</summary>
/// <param name="identities">In the order of the broker ids.</param>
internal sealed class ProxyTls(IReadOnlyList<SslStreamCertificateContext> identities, X509ChainPolicy trust)
{
    /// <returns>False if a handshake failed.</returns>
    public async Task<bool> AuthenticateAsync(SslStream client, SslStream server, int node, CancellationToken token)
    {
        try
        {
            await server.AuthenticateAsClientAsync(
                new() { TargetHost = $"{IPAddress.Loopback}", CertificateChainPolicy = trust.Clone() }, token);
            await client.AuthenticateAsServerAsync(new() { ServerCertificateContext = identities[node - 1] }, token);
            return true;
        }
        catch (AuthenticationException)
        {
            return false;
        }
    }
}
