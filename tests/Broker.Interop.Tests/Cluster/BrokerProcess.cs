using System.Net;
using Broker.Chaos.Clusters;
using Xunit;

namespace Broker.Interop.Tests.Cluster;

/// <summary>One "broker serve" process: its configuration file, its addresses and what it has printed.</summary>
internal sealed class BrokerProcess(int id, string? configuration, string client, string http) : IDisposable
{
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(30);

    private readonly string _log = Path.Combine(Path.GetTempPath(), $"broker-{id}-{Guid.NewGuid():N}.log");
    private readonly List<LaunchedProcess> _runs = [];
    private LaunchedProcess? _process;
    private string _printedBeforeDisposal = "";

    public int Id => id;

    public string Client => client;

    public string Http => http;

    /// <summary>A command prefix that executes the broker in place, such as <c>nsenter</c>.</summary>
    public IReadOnlyList<string> Launcher { get; set; } = [];

    /// <summary>Whether the test expects that the broker may exit by itself.</summary>
    public bool MayExit { get; set; }

    public int ProcessId => _process!.Id;

    public bool IsRunning => _process is { IsRunning: true };

    public bool IsDisposed { get; private set; }

    public string Printed => _printedBeforeDisposal + (File.Exists(_log) ? File.ReadAllText(_log) : "");

    /// <param name="executable">Of which version; this one if not said.</param>
    public void Start(string? executable = null)
    {
        string[] config = configuration is null ? [] : ["--config", configuration];
        _process = new LaunchedProcess(
            [.. Launcher, executable ?? Tree.Executable, "serve", .. config],
            _log,
            [BrokerSettings.ExitOnReplicaFailure]);
        _runs.Add(_process);
        if (_runs.Count == 1)
            BrokerLogsAttribute.Add(this);
    }

    public async Task<bool> IsReadyAsync(HttpClient requests)
    {
        if (!IsRunning)
        {
            throw new InvalidOperationException($"broker {id} ended while starting:\n{Printed}");
        }

        try
        {
            using HttpResponseMessage answer = await requests.GetAsync($"http://{http}/health/ready");
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            // Nobody listens yet, or a busy machine took longer than a request's time.
            return false;
        }
    }

    public async Task StopAsync()
    {
        if (_process is not null && !await _process.StopAsync(StopLimit))
            throw new TimeoutException($"broker {id} did not exit after SIGTERM:\n{Printed}");
    }

    public Task KillAsync() => _process?.KillAsync() ?? Task.CompletedTask;

    public void Dispose() => DisposeAll([this]);

    /// <summary>Kills the brokers. If one has ever exited unexpectedly, keeps all logs and fails the test.</summary>
    public static void DisposeAll(IReadOnlyCollection<BrokerProcess> brokers)
    {
        foreach (BrokerProcess broker in brokers)
        {
            broker._process?.Dispose();
            broker.IsDisposed = true;
        }

        string[] exits =
        [
            .. from broker in brokers
               from run in broker._runs
               where !broker.MayExit && run.UnexpectedExit is not null
               select $"broker {broker.Id} exited unexpectedly with code {run.UnexpectedExit}; "
                   + LaunchedProcess.Tail(broker._log),
        ];
        string logs = string.Join(' ', brokers.Select(broker => broker._log));
        Assert.True(exits.Length == 0, $"{string.Join('\n', exits)}\nThe logs are kept: {logs}");
        foreach (BrokerProcess broker in brokers)
        {
            broker._printedBeforeDisposal = broker.Printed;
            File.Delete(broker._log);
        }
    }
}
