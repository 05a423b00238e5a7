using System.Diagnostics;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Serving;

/// <summary>A broker with the variables of a Kafka image, and client files as Kafka's users have them.</summary>
[Trait("Tier", "Default")]
public sealed class KafkaUserTests(CliFixture cli) : IDisposable
{
    private const string Login = "org.apache.kafka.common.security.plain.PlainLoginModule required";

    private readonly string _folder = Directory.CreateTempSubdirectory("kafka-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Clients_with_inline_pem_reach_a_broker_that_Kafka_variables_configure()
    {
        (await cli.RunAsync("tls", "create", _folder, "--broker", "localhost", "--client", "app")).Success();
        using PortReservation reservation = new();
        int[] ports = [reservation.Next(), reservation.Next(), reservation.Next()];
        using Process broker = Serve(ports);
        Task<string[]> printed =
            Task.WhenAll(broker.StandardOutput.ReadToEndAsync(Token), broker.StandardError.ReadToEndAsync(Token));
        try
        {
            string ca = await File.ReadAllTextAsync($"{_folder}/ca.crt", Token);
            string identity = await File.ReadAllTextAsync($"{_folder}/client-app.pem", Token);
            string sasl = $"bootstrap.servers=SASL_SSL://localhost:{ports[0]}\nsasl.mechanism=PLAIN\n"
                + $"ssl.truststore.certificates={ca.Trim().Replace("\n", "\\\n  ")}\n"
                + $"sasl.jaas.config={Login} username=\"admin\" ";
            (await RunAsync(sasl + "password=\"secret\";", "cluster", "health", "--watch")).Success();
            Assert.Equal(1, (await RunAsync(sasl + "password=\"a\";", "topic", "list")).Code);
            (await RunAsync(sasl.Replace("\"admin\"", "ann") + "password=a;", "topic", "list")).Success();

            string ssl = $"bootstrap.servers=SSL://localhost:{ports[1]}\nssl.ca.pem={ca.Replace("\n", "\\n")}\n"
                + $"ssl.certificate.pem={identity.Replace('\n', ' ')}\n";
            (await RunAsync(ssl + $"ssl.key.pem={identity.Replace('\n', ' ')}", "topic", "create", "t")).Success();
            Assert.Contains("ssl.key.pem", (await RunAsync(ssl, "topic", "list")).Error);
        }
        finally
        {
            bool hasExited = broker.HasExited;
            broker.Kill();
            await broker.WaitForExitAsync(Token);
            Assert.False(hasExited, $"The broker exited unexpectedly:\n{string.Concat(await printed)}");
        }
    }

    [Theory]
    [InlineData("ssl.truststore.location=t.jks", "t.jks -srcstoretype JKS -destkeystore")]
    [InlineData("ssl.truststore.certificates=-----BEGIN CERTIFICATE-----\nMIIB", "with a backslash")]
    public async Task An_unusable_store_is_reported_with_its_remedy(string line, string remedy)
    {
        await File.WriteAllBytesAsync($"{_folder}/t.jks", [0xFE, 0xED, 0xFE, 0xED, 0], Token);

        CliResult result = await RunAsync($"security.protocol=SSL\n{line}", "topic", "list");

        Assert.Contains(remedy, result.Error);
        Assert.Equal(2, result.Code);
    }

    private Process Serve(int[] ports)
    {
        return Process.Start(new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "broker"), "serve")
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["KAFKA_NODE_ID"] = "1",
                ["KAFKA_LOG_DIRS"] = $"{_folder}/data",
                ["KAFKA_LISTENERS"] =
                    $"APP://localhost:{ports[0]},SSL://localhost:{ports[1]},CONTROLLER://localhost:{ports[2]}",
                ["KAFKA_LISTENER_SECURITY_PROTOCOL_MAP"] = "APP:SASL_SSL,SSL:SSL,CONTROLLER:SASL_SSL",
                ["KAFKA_CONTROLLER_QUORUM_VOTERS"] = $"1@localhost:{ports[2]}",
                ["KAFKA_SSL_KEYSTORE_LOCATION"] = $"{_folder}/broker-1.pem",
                ["KAFKA_SSL_TRUSTSTORE_LOCATION"] = $"{_folder}/ca.crt",
                ["KAFKA_SSL_CLIENT_AUTH"] = "required",
                ["KAFKA_PRINCIPAL_PREFIX_ENABLE"] = "false",
                ["KAFKA_SASL_ENABLED_MECHANISMS"] = "PLAIN",
                ["KAFKA_LISTENER_NAME_APP_PLAIN_SASL_JAAS_CONFIG"] = $"{Login} user_admin=\"secret\" user_ann=\"a\";",
            },
        })!;
    }

    private async Task<CliResult> RunAsync(string profile, params string[] arguments)
    {
        string path = Path.Combine(_folder, "client.properties");
        await File.WriteAllTextAsync(path, profile, Token);
        return await cli.RunAsync([.. arguments, "--command-config", path]);
    }
}
