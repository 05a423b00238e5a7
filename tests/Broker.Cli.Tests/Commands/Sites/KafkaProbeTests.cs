using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Cli.Commands.Sites;
using Broker.Testing;
using Broker.Tiering.Sites;
using Xunit;

namespace Broker.Cli.Tests.Commands.Sites;

public sealed class KafkaProbeTests(CliFixture cli)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_broker_serves_and_an_unused_port_is_closed()
    {
        using var ports = new PortReservation();

        Assert.Equal(AddressState.Serving, await KafkaProbe.RunAsync(cli.Cluster[1].Options.Listeners[0].Bind, Token));
        Assert.Equal(AddressState.Closed, await KafkaProbe.RunAsync(new("127.0.0.1", ports.Next()), Token));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_listener_with_an_unknown_certificate_serves_but_one_that_only_accepts_does_not(bool hasTls)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=other", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Task serving = Task.WhenAll(AcceptAsync(), AcceptAsync());

        AddressState state =
            await KafkaProbe.RunAsync(new("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port), Token);

        Assert.Equal(hasTls ? AddressState.Serving : AddressState.Unknown, state);
        await serving;

        async Task AcceptAsync()
        {
            using TcpClient client = await listener.AcceptTcpClientAsync(Token);
            await using var tls = new SslStream(client.GetStream());
            try
            {
                if (hasTls)
                    await tls.AuthenticateAsServerAsync(new() { ServerCertificate = certificate }, Token);
            }
            catch (Exception failure) when (failure is AuthenticationException or IOException)
            {
                // The probe's other connection has no TLS.
            }
        }
    }
}
