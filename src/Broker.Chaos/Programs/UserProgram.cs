using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Traffic;
using Broker.Chaos.Reports;
using Broker.Client;

namespace Broker.Chaos.Programs;

/// <summary>An exit that no fault caused.</summary>
/// <param name="Time">On the history's clock.</param>
internal sealed record ProgramExit(int Instance, int Code, long Time, string Output)
{
    public override string ToString() => $"instance {Instance} exited with code {Code} at {Text.Clock(Time)}";
}

/// <summary>The processes of the program under test. Instances are numbered from 1. Thread-safe.</summary>
internal sealed class UserProgram : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();

    /// <summary>The instances that are meant to run. A fault removes an instance before it ends it.</summary>
    private readonly Dictionary<int, LaunchedProcess> _running = [];

    private readonly List<ProgramExit> _exits = [];
    private readonly Callers _callers = new();
    private Func<int, LaunchedProcess> _launch = _ => throw new InvalidOperationException("not started");
    private Func<long> _clock = () => 0;
    private string _folder = "";

    public UserProgram(ProgramOptions options)
    {
        Options = options;
        Traffic = new(
            ports => options.Instances == 1 ? Task.FromResult(1) : _callers.FindAsync(ports.Local, ports.Remote),
            () => _clock());
    }

    public ProgramOptions Options { get; }

    public ProgramTraffic Traffic { get; }

    /// <summary>The options of the run's own clients. Set by <see cref="StartAll"/>.</summary>
    public ClientOptions Connection { get => field ?? throw new InvalidOperationException("not started"); private set; }

    /// <summary>Cancelled when a fault should stop waiting for the program.</summary>
    public CancellationToken Ended { get; set; }

    /// <summary>Also cancelled by the run's time limit, after which a fault must not strike but still heals.</summary>
    public CancellationToken TimeUp { get; set; }

    /// <summary>Null unless the program is fed records.</summary>
    public ProgramWaits? Waits { get; set; }

    /// <summary>Whether each fault waits until the program has recovered, and not for a fixed time.</summary>
    public bool IsPaced => Options.HasAimedFaults && Waits is not null;

    /// <summary>Null unless the user has given commands that stop and start a dependency.</summary>
    public Dependency? Dependency { get; set; }

    public IReadOnlyList<ProgramExit> Exits
    {
        get
        {
            lock (_gate)
            {
                foreach (var (instance, process) in _running.Where(each => !each.Value.IsRunning).ToList())
                    NoteExit(instance, process);
                return [.. _exits];
            }
        }
    }

    public string LogOf(int instance) => Path.Combine(_folder, ReportFolder.ProgramLog($"{instance}"));

    public int Choose(Random dice) => dice.Next(Options.Instances) + 1;

    public void StartAll(ProgramEnvironment cluster, string folder, Func<long> clock)
    {
        (Connection, _folder, _clock) = (cluster.Connection, folder, clock);
        string[] command = [.. Options.Command.Select(cluster.Expand)];
        Dictionary<string, string?> variables = cluster.Variables(Options, Path.Combine(folder, ReportFolder.Brokers));
        _launch = instance => new(command, LogOf(instance), [.. variables, new("CHAOS_INSTANCE", $"{instance}")]);
        foreach (int instance in Enumerable.Range(1, Options.Instances))
        {
            _callers.Track(instance, () => Find(instance)?.Group ?? []);
            Start(instance);
        }
    }

    public void Start(int instance)
    {
        lock (_gate)
        {
            if (!_running.ContainsKey(instance))
                _running[instance] = _launch(instance);
        }
    }

    /// <summary>The process of an instance, or null if it is not running.</summary>
    public LaunchedProcess? Find(int instance)
    {
        lock (_gate)
            return _running.GetValueOrDefault(instance) is { IsRunning: true } process ? process : null;
    }

    /// <summary>Ends an instance with SIGKILL or SIGTERM.</summary>
    /// <returns>How it ended, or null if it was not running.</returns>
    public async Task<string?> EndAsync(int instance, bool kills)
    {
        LaunchedProcess? process;
        lock (_gate)
        {
            if (!_running.Remove(instance, out process))
                return null;
            if (!process.IsRunning)
            {
                NoteExit(instance, process);
                return null;
            }
        }

        if (!kills)
            return await process.StopGroupAsync(StopTimeout) ? "exited" : "did not exit on SIGTERM and was killed";
        await process.KillAsync();
        return "was killed";
    }

    /// <summary>After an instance has exited: see <see cref="ProgramOptions.IsAccelerated"/>.</summary>
    public async Task CleanUpAsync(int instance)
    {
        Traffic.Disconnect(instance);
        if (!Options.IsAccelerated)
            return;

        // The transactions end first, because another instance may take over their ids with the partitions.
        await using BrokerClient client = BrokerClient.Create(Connection);
        await Traffic.Sessions.AbortTransactionsAsync(instance, client, Ended);
        await Traffic.Sessions.ExpireMembersAsync(instance, client, Ended);
    }

    public Task StopAllAsync() =>
        Task.WhenAll(Enumerable.Range(1, Options.Instances).Select(instance => EndAsync(instance, kills: false)));

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (LaunchedProcess process in _running.Values)
                process.Dispose();
            _running.Clear();
        }
    }

    private void NoteExit(int instance, LaunchedProcess process)
    {
        _running.Remove(instance);
        _exits.Add(new ProgramExit(instance, process.Exited.Result, _clock(), LaunchedProcess.Tail(LogOf(instance))));
    }
}
