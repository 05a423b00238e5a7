using System.Net;
using System.Net.Http.Json;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Broker.Model;
using Broker.Protocol.Security;
using Broker.Server.Http;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>Connects to brokers as this host's broker does, and explains what is in the way.</summary>
internal sealed class HostProbe(string keystore, string truststore) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxSkew = TimeSpan.FromSeconds(10);

    /// <summary>Shorter than the time after which a broker closes a silent connection, by default 2 s.</summary>
    private static readonly TimeSpan RejectionTime = TimeSpan.FromSeconds(1);

    private readonly SslStreamCertificateContext _identity = Certificates.LoadIdentity(keystore, null, null);

    // It sends no secret, and must also read the clock of a host whose certificate is not valid here.
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        SslOptions = { RemoteCertificateValidationCallback = (_, presented, _, _) => presented is not null },
    })
    { Timeout = Timeout, MaxResponseContentBufferSize = 64 << 10 };

    /// <summary>Whether <see cref="CheckPeerAsync"/> also waits to see if the peer rejects this host.</summary>
    public bool AwaitsRejection { get; init; }

    /// <summary>Why this broker cannot connect to a peer port; null if it can.</summary>
    /// <param name="isOwn">The port must present this host's certificate, instead of one for the address.</param>
    public async Task<string?> CheckPeerAsync(HostAndPort address, bool isOwn, CancellationToken token)
    {
        IPAddress[] addresses = await HostCheck.ResolveAsync(address.Host, token);
        if (addresses.Length == 0)
            return $"the name {address.Host} does not resolve. Add it to DNS or /etc/hosts";

        string? problem = await ConnectAsync(address, addresses, isOwn, token);
        return problem is not null && !isOwn && HostCheck.AreLoopback(addresses) && address.Host != $"{addresses[0]}"
            ? $"the name {address.Host} resolves to the loopback address {addresses[0]}. Correct it in DNS or "
                + "/etc/hosts"
            : problem;
    }

    /// <summary>A broker's links; null if it does not respond, and none if it runs release 1.4.0.</summary>
    public async Task<ProbedLink[]?> ReadLinksAsync(HostAndPort http, CancellationToken token)
    {
        using HttpResponseMessage? response = await GetAsync(http, "links", token);
        try
        {
            return response?.StatusCode is HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable
                ? await response.Content.ReadFromJsonAsync(LinkJson.Default.ProbedLinkArray, token)
                : response?.StatusCode == HttpStatusCode.NotFound ? [] : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<string?> ConnectAsync(
        HostAndPort address, IPAddress[] addresses, bool isOwn, CancellationToken token)
    {
        string? rejection = null;
        SslClientAuthenticationOptions tls = new()
        {
            TargetHost = address.Host,
            ClientCertificateContext = _identity,
            CertificateChainPolicy = Certificates.LoadTrust(truststore, null),
            RemoteCertificateValidationCallback = (_, presented, chain, errors) => (rejection = isOwn
                ? _identity.TargetCertificate.Equals(presented) ? null : "it has not loaded the installed certificate"
                : Explain(errors, presented, chain, address.Host)) is null,
        };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(Timeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(addresses, address.Port, limit.Token);
            await using var stream = new SslStream(new NetworkStream(socket));
            await stream.AuthenticateAsClientAsync(tls, limit.Token);
            return AwaitsRejection && await ClosesAsync(stream, token) ? "it rejects this host's certificate" : null;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return $"port {address.Port} is closed. Install that host's bundle, or check its broker and firewall";
        }
        catch (Exception e) when (e is SocketException or IOException or AuthenticationException
            || (e is OperationCanceledException && !token.IsCancellationRequested))
        {
            return rejection ?? (e is IOException or AuthenticationException || socket.Connected
                ? $"port {address.Port} accepts connections, but the TLS handshake fails. See that broker's log"
                : $"port {address.Port} at {string.Join(", ", addresses)} does not respond. Check that the host is up, "
                    + "and open the port in its firewall");
        }
    }

    /// <summary>Why a broker is not ready; null if it is.</summary>
    public async Task<string?> CheckReadyAsync(HostAndPort http, CancellationToken token)
    {
        using HttpResponseMessage? response = await GetAsync(http, "ready", token);
        return response is null ? $"it does not respond at {http} yet"
            : response.IsSuccessStatusCode ? null
            : (await response.Content.ReadAsStringAsync(token)).Trim().Split('\n')[^1];
    }

    /// <summary>Null if the broker's clock agrees with this host's, or is unknown.</summary>
    public async Task<string?> CheckClockAsync(HostAndPort http, CancellationToken token)
    {
        using HttpResponseMessage? response = await GetAsync(http, "live", token);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        return response?.Headers.Date is { } theirs && (theirs - now).Duration() > MaxSkew
            ? $"its clock shows {theirs:u}, and this host's {now:u}. Run NTP on both: certificates depend on the time"
            : null;
    }

    public void Dispose() => _http.Dispose();

    // A broker validates the certificate after the handshake. It then closes the connection, or waits for a request.
    private static async Task<bool> ClosesAsync(SslStream stream, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(RejectionTime);
        try
        {
            return await stream.ReadAsync(new byte[1], limit.Token) == 0;
        }
        catch (Exception e) when (
            e is IOException || (e is OperationCanceledException && !token.IsCancellationRequested))
        {
            return e is IOException;
        }
    }

    private static string? Explain(SslPolicyErrors errors, X509Certificate? presented, X509Chain? chain, string host) =>
        Certificates.Explain(errors, presented, chain, host) is not { } reason ? null
        : errors == SslPolicyErrors.RemoteCertificateNameMismatch
            ? $"its {reason}. That host has another host's bundle, or the name leads to the wrong host"
        : presented is X509Certificate2 certificate && !Certificates.IsCurrent(certificate, DateTime.UtcNow)
            ? $"its {reason}. Check the clocks, or renew it with 'broker deploy prepare --renew'"
        : $"its {reason}. That host has a bundle of another cluster, or missed a change of the CA";

    private async Task<HttpResponseMessage?> GetAsync(HostAndPort http, string check, CancellationToken token)
    {
        try
        {
            return await _http.GetAsync(new Uri($"https://{http}/health/{check}"), token);
        }
        catch (Exception e) when (
            e is HttpRequestException || (e is OperationCanceledException && !token.IsCancellationRequested))
        {
            return null;
        }
    }
}
