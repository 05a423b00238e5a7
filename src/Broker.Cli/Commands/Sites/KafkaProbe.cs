using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Broker.Model;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary>
/// Finds out whether a broker serves at an address, without credentials. An accepted connection is not enough, because
/// a load balancer also accepts one for a broker that is gone.
/// </summary>
internal static class KafkaProbe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>ApiVersions v0 without a client id, which needs no login. The correlation id is at index 8.</summary>
    private static readonly byte[] Request = [0, 0, 0, 10, 0, 18, 0, 0, 0x53, 0x49, 0x54, 0x45, 0xFF, 0xFF];

    /// <inheritdoc cref="AddressProbe"/>
    public static async Task<AddressState> RunAsync(HostAndPort address, CancellationToken cancellation)
    {
        Task<AddressState> plain = TryAsync(address, RespondsAsync, cancellation);
        Task<AddressState> tls = TryAsync(
            address, (stream, token) => PresentsCertificateAsync(stream, address.Host, token), cancellation);
        AddressState[] states = await Task.WhenAll(plain, tls);
        return states.Contains(AddressState.Serving) ? AddressState.Serving
            : states.Contains(AddressState.Unknown) ? AddressState.Unknown
            : AddressState.Closed;
    }

    private static async Task<AddressState> TryAsync(
        HostAndPort address, Func<Stream, CancellationToken, Task<bool>> serves, CancellationToken cancellation)
    {
        using var expiry = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        expiry.CancelAfter(Timeout);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(address.Host, address.Port, expiry.Token);
            return await serves(client.GetStream(), expiry.Token) ? AddressState.Serving : AddressState.Unknown;
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return AddressState.Closed;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested
            && failure is SocketException or IOException or OperationCanceledException or ArgumentException)
        {
            return AddressState.Unknown;
        }
    }

    private static async Task<bool> RespondsAsync(Stream stream, CancellationToken token)
    {
        byte[] response = new byte[8];
        await stream.WriteAsync(Request, token);
        await stream.ReadExactlyAsync(response, token);
        return response.AsSpan(4).SequenceEqual(Request.AsSpan(8, 4));
    }

    // The handshake ends at the certificate, so this host need not trust it.
    private static async Task<bool> PresentsCertificateAsync(Stream stream, string host, CancellationToken token)
    {
        bool isPresented = false;
        await using var tls = new SslStream(stream, leaveInnerStreamOpen: false, (_, certificate, _, _) =>
        {
            isPresented = certificate is not null;
            return false;
        });
        try
        {
            await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = host }, token);
            return true;
        }
        catch (AuthenticationException)
        {
            return isPresented;
        }
    }
}
