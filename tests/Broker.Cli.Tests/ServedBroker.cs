using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests;

/// <summary>A <c>broker serve</c> process with backups, the HTTP API and the registry, in a zone west of UTC.</summary>
internal sealed class ServedBroker(CliFixture cli) : IAsyncDisposable
{
    // Held until the process exits, so that no other test takes a port while a broker starts or is down.
    private static readonly PortReservation Reservation = new();
    private static readonly Lock Gate = new();

    private readonly string _folder = Directory.CreateTempSubdirectory("served-").FullName;
    private readonly int[] _ports = ReservePorts(4);
    private readonly ConcurrentQueue<string> _log = [];
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private Process? _process;

    public string Address => $"127.0.0.1:{_ports[0]}";

    public string HttpUrl => $"http://127.0.0.1:{_ports[2]}";

    public string RegistryUrl => $"http://127.0.0.1:{_ports[3]}";

    public string DataDirectory => $"{_folder}/data";

    public string Store { get => field ?? $"{_folder}/store"; init; }

    /// <summary>Further settings, each as <c>key=value</c>.</summary>
    public string[] With { get; init; } = [];

    public long[] Points =>
    [
        .. Directory.CreateDirectory($"{Store}/backup/points").GetFiles("0*")
            .Select(file => long.TryParse(file.Name, out long number) ? number : 0),
    ];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IEnumerable<string> Settings => new[]
    {
        "broker.id=1", $"data.dir={DataDirectory}", $"listeners.client.bind={Address}",
        $"peer.bind=127.0.0.1:{_ports[1]}", $"metadata.voters=1@127.0.0.1:{_ports[1]}",
        $"http.bind=127.0.0.1:{_ports[2]}", "http.api.enable=true", $"schema.registry.bind=127.0.0.1:{_ports[3]}",
        $"remote.storage.url=file://{Store}", "backup.interval.ms=400", "backup.retained.points=10000",
        "backup.max.pause.ms=10000", "default.replication.factor=1", "disk.reserve.bytes=0",
    }.Concat(With).Select(setting => $"--set={setting}");

    /// <summary>Runs a command with the broker's configuration.</summary>
    public Task<CliResult> RunAsync(params string[] command) => cli.RunAsync([.. command, .. Settings]);

    /// <summary>Starts the broker unless it is running, and waits until it is ready.</summary>
    public async Task StartAsync()
    {
        if (_process is not null)
            return;

        _process = Process.Start(
            new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "broker"), Settings.Prepend("serve"))
            {
                RedirectStandardOutput = true,
                Environment = { ["TZ"] = "America/New_York" },
            })!;
        _process.OutputDataReceived += (_, line) => _log.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        await UntilAsync("readiness", async () =>
            await Record.ExceptionAsync(() => _http.GetStringAsync($"{HttpUrl}/health/ready", Token)) is null);
    }

    public Task LoggedAsync(string text) =>
        UntilAsync(text, () => Task.FromResult(_log.Any(line => line.Contains(text))));

    /// <summary>Waits for a point that began after this call.</summary>
    public async Task<long> NextPointAsync()
    {
        long next = Points.DefaultIfEmpty().Max() + 2;
        await UntilAsync($"point {next}", () => Task.FromResult(Points.Contains(next)));
        return next;
    }

    public async Task<JsonNode> SendAsync(string method, string url, string body)
    {
        using HttpRequestMessage request = new(new(method), url);
        request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await _http.SendAsync(request, Token);
        string text = await response.Content.ReadAsStringAsync(Token);
        Assert.True(response.IsSuccessStatusCode, $"{method} {url}: {text}");
        return JsonNode.Parse(text)!;
    }

    public async Task KillAsync()
    {
        using Process? process = Interlocked.Exchange(ref _process, null);
        if (process is null)
            return;

        process.Kill();
        await process.WaitForExitAsync(CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        _http.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static int[] ReservePorts(int count)
    {
        lock (Gate)
            return [.. Enumerable.Range(0, count).Select(_ => Reservation.Next())];
    }

    private async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (!await holds())
        {
            if (limit.IsCancellationRequested || _process!.HasExited)
                Assert.Fail($"No {what}:\n{string.Join('\n', _log.TakeLast(20))}");
            await Task.Delay(50, Token);
        }
    }
}
