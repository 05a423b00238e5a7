using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults.Links;
using Broker.Chaos.Histories;
using Broker.Chaos.Programs;

namespace Broker.Chaos.Faults;

/// <summary>Breaks the cluster by a schedule, one round after another, and writes down what it does.</summary>
internal sealed class Nemesis(Rig rig, Sights sights, IRecorder recorder)
{
    private static readonly TimeSpan MinReadyTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentBag<string> _fired = [];
    private readonly Dictionary<Fault, Impairment> _impaired = [];
    private RaftGroups? _groups;
    private bool _hasMajority = true;

    /// <summary>Called when a fault has been injected.</summary>
    public Action? OnInjected { get; init; }

    /// <summary>Waits until every kind of operation has succeeded, or has exceeded the recovery limit.</summary>
    public Func<CancellationToken, Task> WaitForProbes { get; init; } = _ => Task.CompletedTask;

    /// <summary>Selects the topics that must stay available, besides the internal ones.</summary>
    public Func<string, bool> IsChecked { get; init; } = _ => true;

    /// <summary>Whether the active faults leave every partition and the metadata quorum a healthy majority.</summary>
    public bool HasMajority => Volatile.Read(ref _hasMajority);

    /// <summary>The names of the faults injected so far.</summary>
    public IEnumerable<string> Fired => _fired;

    /// <summary>
    /// How long after a fault a broker that is not ready counts as impaired. A slow machine needs longer to start it,
    /// but another fault may keep it from becoming ready at all.
    /// </summary>
    public static TimeSpan ReadyTimeout(TimeSpan bootstrapTime) =>
        3 * bootstrapTime < MinReadyTimeout ? MinReadyTimeout : 3 * bootstrapTime;

    /// <summary>Keeps some faults active while <paramref name="play"/> injects the others.</summary>
    public async Task RunAsync(IReadOnlyList<Strike> throughout, Func<Task> play)
    {
        try
        {
            foreach (Strike strike in throughout)
            {
                await BeginAsync(strike);
            }

            await play();
        }
        finally
        {
            await Task.WhenAll(throughout.Select(EndAsync));
        }
    }

    /// <summary>Ends after the last round, or when the token is cancelled, with all faults healed.</summary>
    public async Task PlayAsync(IEnumerable<Round> rounds, CancellationToken until)
    {
        foreach (Round round in rounds.Where(round => !round.Strikes[0].Fault.IsSkipped(rig)))
        {
            if (!await Deadline.SleepAsync(rig.Program is { IsPaced: true } ? TimeSpan.Zero : round.Quiet, until))
            {
                return;
            }

            await Task.WhenAll(round.Strikes.Select(strike => StrikeAsync(strike, until)));

            // A fault of the program waits for its recovery itself.
            if (rig.Program is { IsPaced: true, Waits: { } waits } && round.Strikes[0].Fault is not ProgramFault)
                await Task.WhenAll(WaitForProbes(until), waits.UntilResumedAsync(until));
        }
    }

    public async Task StrikeAsync(Strike strike, CancellationToken until)
    {
        if (strike.Fault is ProgramFault fault)
            await fault.WaitUntilReadyAsync(rig.Program!, until);
        if (await Deadline.SleepAsync(strike.After, until))
            await StrikeAsync(strike, () => Deadline.SleepAsync(strike.Lasts, until));

        // Otherwise two changes of site can look like one outage, during which the cluster reported itself healthy.
        if (strike.Fault.Needs.HasFlag(Needs.Sites))
            await WaitForProbes(until);
    }

    /// <summary>Keeps a fault active until <paramref name="hold"/> has ended.</summary>
    public async Task StrikeAsync(Strike strike, Func<Task> hold)
    {
        try
        {
            await BeginAsync(strike);
            await hold();
        }
        finally
        {
            await EndAsync(strike);
        }
    }

    private async Task BeginAsync(Strike strike)
    {
        Random dice = new(strike.Seed);

        // The second fault of a round must not wait for brokers that the first one has stopped.
        if (HasMajority && strike.After == TimeSpan.Zero)
            _groups = await RaftGroups.DescribeAsync(rig.Cluster, IsChecked, rig.MinInSync) ?? _groups;
        Victims victims = await sights.FindAsync(strike, dice);
        Tell(Functions.Start + strike.Fault.Name, $"{victims}");
        int[] positions = [.. victims.Nodes.Select(node => rig.Cluster.PositionOf(node.Id))];
        SetImpaired(strike.Fault, Impairment.Of(strike.Fault, positions, rig.Cluster.Nodes.Count));
        string told = await strike.Fault.BeginAsync(rig, victims.Nodes, dice);
        SetImpaired(strike.Fault, Impairment.Of(strike.Fault, positions, rig.Cluster.Nodes.Count));
        OnInjected?.Invoke();
        if (told != Fault.NoEffect)
        {
            _fired.Add(strike.Fault.Name);
        }

        if (told.Length > 0)
        {
            Tell(strike.Fault.Name, told);
        }
    }

    private async Task EndAsync(Strike strike)
    {
        await strike.Fault.EndAsync(rig);

        // A link counts as soon as it is healed, but a broker only when it is ready.
        if (strike.Fault is PeerLinkFault)
            SetImpaired(strike.Fault, null);
        await WaitReadyAsync();
        if (strike.Fault.Effect is { } effect)
            Tell(Functions.Effect + strike.Fault.Name, effect);
        if (strike.Fault.Stall is { } stall)
            Tell(Functions.Stalled, stall);
        Tell(Functions.Stop + strike.Fault.Name, strike.Fault.Outcome);
        SetImpaired(strike.Fault, null);
    }

    private void SetImpaired(Fault fault, Impairment? impairment)
    {
        lock (_impaired)
        {
            if (impairment is null)
                _impaired.Remove(fault);
            else
                _impaired[fault] = impairment;
            RaftGroups groups = _groups ?? RaftGroups.AnyThree(rig.Cluster.Nodes.Count, rig.MinInSync);
            bool hasMajority = groups.AreHealthy(_impaired.Values);
            if (hasMajority != _hasMajority)
                Tell(hasMajority ? Functions.MajorityRestored : Functions.MajorityLost, "");
            Volatile.Write(ref _hasMajority, hasMajority);
        }
    }

    private async Task WaitReadyAsync()
    {
        long started = Stopwatch.GetTimestamp();
        TimeSpan timeout = ReadyTimeout(rig.Cluster.BootstrapTime);
        while (!await rig.Cluster.AreReadyAsync() && Stopwatch.GetElapsedTime(started) < timeout)
        {
            await Task.Delay(LookAgain);
        }
    }

    private void Tell(string function, string text) =>
        recorder.Record(Operation.Nemesis, OperationType.Info, function, new Told(text));
}
