using Broker.Chaos.Clusters;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Programs;

/// <summary>An exit that no fault caused.</summary>
/// <param name="Time">On the history's clock.</param>
internal sealed record ProgramExit(int Instance, int Code, long Time, string Output)
{
    public override string ToString() => $"instance {Instance} exited with code {Code} at {Text.Clock(Time)}";
}

/// <summary>The processes of the program under test. Instances are numbered from 1. Thread-safe.</summary>
internal sealed class UserProgram(int instances) : IDisposable
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();

    /// <summary>The instances that are meant to run. A fault removes an instance before it ends it.</summary>
    private readonly Dictionary<int, LaunchedProcess> _running = [];

    private readonly List<ProgramExit> _exits = [];
    private Func<int, LaunchedProcess> _launch = _ => throw new InvalidOperationException("not started");
    private Func<long> _clock = () => 0;
    private string _folder = "";

    public int Instances => instances;

    /// <summary>Waits until a restarted program works again, so that the next fault finds it at work.</summary>
    public Func<Task> WaitUntilResumedAsync { get; set; } = () => Task.CompletedTask;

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

    public void StartAll(string[] command, Dictionary<string, string?> variables, string folder, Func<long> clock)
    {
        (_folder, _clock) = (folder, clock);
        _launch = instance => new(command, LogOf(instance), [.. variables, new("CHAOS_INSTANCE", $"{instance}")]);
        for (int instance = 1; instance <= instances; instance++)
            Start(instance);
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

    /// <summary>Ends an instance with SIGKILL or SIGTERM. False if it was not running.</summary>
    public async Task<bool> EndAsync(int instance, bool kills)
    {
        LaunchedProcess? process;
        lock (_gate)
        {
            if (!_running.Remove(instance, out process))
                return false;
            if (!process.IsRunning)
            {
                NoteExit(instance, process);
                return false;
            }
        }

        await (kills ? process.KillAsync() : (Task)process.StopGroupAsync(StopTimeout));
        return true;
    }

    public Task StopAllAsync() =>
        Task.WhenAll(Enumerable.Range(1, instances).Select(instance => EndAsync(instance, kills: false)));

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
