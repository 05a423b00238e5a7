using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands.Serving;

public sealed class ServeConfigurationTests(CliFixture cli) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("serve-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task Check_prints_the_effective_addresses_and_creates_nothing(string encoding)
    {
        CliResult result = await CheckAsync(encoding);

        Assert.Contains("plaintext: *:9092, advertised as a:9092", result.Success(), StringComparison.Ordinal);
        Assert.Contains("no effect: num.io.threads.", result.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(_folder));
    }

    [Fact]
    public async Task A_strict_check_fails_on_warnings() =>
        Assert.Equal(2, (await CheckAsync("utf-8", "--strict")).Code);

    [Fact]
    public async Task Check_reads_the_keystore()
    {
        CliResult result = await CheckAsync(
            "utf-8", "--set=listeners=SSL://:9092,CONTROLLER://:9093", $"--set=ssl.keystore.location={_folder}/no.pem");

        Assert.Equal(2, result.Code);
        Assert.Contains("no.pem", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_that_Kafka_formatted_is_refused()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "meta.properties"), "version=1", Token);

        CliResult result = await CheckAsync("utf-8", "--set", $"log.dirs={_folder}");

        Assert.Equal(2, result.Code);
        Assert.Contains("Apache Kafka's data", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_broker_configured_by_variables_notifies_systemd_once_it_has_a_quorum()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(2, Token);
        await cluster[1].KillAsync();
        await cluster[2].KillAsync();
        string path = Path.Combine(_folder, "notify");
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(path));
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "broker"), "serve")
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["NOTIFY_SOCKET"] = path },
        };
        foreach ((string key, string value) in cluster[1].Options.Given)
            start.Environment[$"BROKER__{key.Replace('.', '_').ToUpperInvariant()}"] = value;

        using Process broker = Process.Start(start)!;
        try
        {
            broker.BeginOutputReadLine();
            broker.BeginErrorReadLine();
            Assert.StartsWith("STATUS=", await ReceiveAsync(systemd), StringComparison.Ordinal);
            Assert.False(systemd.Poll(TimeSpan.FromSeconds(1), SelectMode.SelectRead));

            cluster[2].Start();
            Assert.StartsWith("READY=1\n", await ReceiveAsync(systemd), StringComparison.Ordinal);

            using var terminate = Process.Start("sh", ["-c", $"kill {broker.Id}"]);
            Assert.StartsWith("STOPPING=1\n", await ReceiveAsync(systemd), StringComparison.Ordinal);
            Assert.Equal(0, await CliFixture.WaitForExitAsync(broker));
        }
        finally
        {
            broker.Kill();
        }
    }

    private static async Task<string> ReceiveAsync(Socket socket)
    {
        byte[] message = new byte[256];
        int length = await socket.ReceiveAsync(message, Token).AsTask().WaitAsync(TimeSpan.FromSeconds(60), Token);
        return Encoding.UTF8.GetString(message, 0, length);
    }

    private async Task<CliResult> CheckAsync(string encoding, params string[] arguments)
    {
        string path = Path.Combine(_folder, "server.properties");
        string[] lines =
        [
            "node.id=1", $"log.dirs={_folder}/data", "listeners=PLAINTEXT://:9092,CONTROLLER://:9093",
            "controller.quorum.voters=1@a:9093", "broker.rack=Zürich", "num.io.threads=8",
        ];
        await File.WriteAllLinesAsync(path, lines, Encoding.GetEncoding(encoding), Token);
        return await cli.RunAsync(["config", "check", "--config", path, .. arguments]);
    }
}
