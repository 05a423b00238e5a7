using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text.Json;
using Broker.Client;
using Broker.Client.Security;

namespace Broker.Benchmarks.Neighbours;

/// <summary>A temporary cluster of one broker, with SCRAM logins and ACLs.</summary>
internal sealed partial class BrokerProcess : IAsyncDisposable
{
    public const string SuperUser = "admin";
    public const string Password = "benchmark-password";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("broker-neighbours-");
    private readonly int[] _ports = FreePorts(4);
    private readonly Process _process;

    public BrokerProcess(string executable)
    {
        string config = Path.Combine(_folder.FullName, "broker.json");
        File.WriteAllText(config, JsonSerializer.Serialize(Settings()));
        _process = Process.Start(
            "sh", ["-c", "exec \"$0\" serve --config \"$1\" >\"$2\" 2>&1", executable, config, Log]);
    }

    public int AmqpPort => _ports[3];

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    public Uri Metrics => new($"http://{Address(2)}/metrics");

    /// <summary>Exact, and including threads that have exited. /proc offers only one of the two.</summary>
    public TimeSpan CpuTime => GetCpuClock(_process.Id, out int clock) == 0 && GetTime(clock, out Timespec time) == 0
        ? TimeSpan.FromSeconds(time.Seconds + (time.Nanoseconds / 1e9))
        : throw Exited();

    private string Log => Path.Combine(_folder.FullName, "broker.log");

    public ClientOptions LoginOf(string user) => ClientOptions.For(Address(0)) with
    {
        Sasl = new() { Mechanism = SaslMechanism.ScramSha256, Username = user, Password = Password },
        SilenceLimit = TimeSpan.FromSeconds(30),
    };

    public async Task WaitUntilReadyAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (!await IsReadyAsync())
            await Task.Delay(20, _process.HasExited ? throw Exited() : timeout.Token);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    private Dictionary<string, object> Settings() => new()
    {
        ["broker.id"] = 1,
        ["data.dir"] = Path.Combine(_folder.FullName, "data"),
        ["listeners.client.bind"] = Address(0),
        ["listeners.client.advertised"] = Address(0),
        ["listener.security.protocol.map"] = "client:SASL_PLAINTEXT",
        ["peer.bind"] = Address(1),
        ["peer.advertised"] = Address(1),
        ["metadata.voters"] = $"1@{Address(1)}",
        ["http.bind"] = Address(2),
        ["amqp.bind"] = Address(3),
        ["amqp.security.protocol"] = "SASL_PLAINTEXT",
        ["sasl.enabled.mechanisms"] = "SCRAM-SHA-256,PLAIN",
        ["sasl.bootstrap.user"] = SuperUser,
        ["sasl.bootstrap.password"] = Password,
        ["authorizer.class.name"] = "StandardAuthorizer",
        ["super.users"] = $"User:{SuperUser}",
        ["default.replication.factor"] = 1,
        ["min.insync.replicas"] = 1,
        ["num.partitions"] = 1,
        ["group.initial.rebalance.delay.ms"] = 0,

        // The measured groups share their coordinator with all idle ones, whose members send no heartbeats.
        ["offsets.topic.num.partitions"] = 1,
        ["transaction.state.log.num.partitions"] = 1,
        ["group.consumer.session.timeout.ms"] = KafkaSession.SessionTimeoutMs,
    };

    private string Address(int listener) => $"127.0.0.1:{_ports[listener]}";

    private InvalidOperationException Exited() =>
        new($"The broker exited:\n{string.Join('\n', File.ReadLines(Log).TakeLast(15))}");

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            using HttpResponseMessage response = await Http.GetAsync(new Uri(Metrics, "/health/ready"));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private static int[] FreePorts(int count)
    {
        List<TcpListener> listeners =
            [.. Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        listeners.ForEach(listener => listener.Start());
        int[] ports = [.. listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port)];
        listeners.ForEach(listener => listener.Dispose());
        return ports;
    }

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int GetCpuClock(int processId, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out Timespec time);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Timespec(long Seconds, long Nanoseconds);
}
