using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Faults;

/// <summary>Breaks the cluster by a schedule, one round after another, and writes down what it does.</summary>
internal sealed class Nemesis(Rig rig, Sights sights, IRecorder recorder)
{
    private static readonly TimeSpan ReadyLimit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentBag<string> _fired = [];
    private readonly Dictionary<Fault, int> _impaired = [];

    /// <summary>The names of the faults injected so far.</summary>
    public IEnumerable<string> Fired => _fired;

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
        foreach (Round round in rounds)
        {
            if (!await Deadline.SleepAsync(round.Quiet, until))
            {
                return;
            }

            await Task.WhenAll(round.Strikes.Select(strike => StrikeAsync(strike, until)));
        }
    }

    public async Task StrikeAsync(Strike strike, CancellationToken until)
    {
        if (!await Deadline.SleepAsync(strike.After, until))
        {
            return;
        }

        try
        {
            await BeginAsync(strike);
            await Deadline.SleepAsync(strike.Lasts, until);
        }
        finally
        {
            await EndAsync(strike);
        }
    }

    private async Task BeginAsync(Strike strike)
    {
        Random dice = new(strike.Seed);
        Victims victims = await sights.FindAsync(strike, dice);
        Tell(Functions.Start + strike.Fault.Name, $"{victims}");
        SetImpaired(strike.Fault, strike.Fault.Impairs(victims.Nodes.Count, rig.Cluster.Nodes.Count));
        string told = await strike.Fault.BeginAsync(rig, victims.Nodes, dice);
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
        await WaitReadyAsync();
        if (strike.Fault.Effect is { } effect)
            Tell(Functions.Effect + strike.Fault.Name, effect);
        Tell(Functions.Stop + strike.Fault.Name, strike.Fault.Outcome);
        SetImpaired(strike.Fault, 0);
    }

    // The metadata quorum has three voters in a cluster of any size, so two impaired brokers may be a majority.
    private void SetImpaired(Fault fault, int brokers)
    {
        lock (_impaired)
        {
            bool wasLost = _impaired.Values.Sum() > 1;
            _impaired[fault] = brokers;
            if (wasLost != _impaired.Values.Sum() > 1)
                Tell(wasLost ? Functions.MajorityRestored : Functions.MajorityLost, "");
        }
    }

    /// <summary>
    /// A broker that starts is not back yet. It may be kept from it by another fault, so nobody waits for ever.
    /// </summary>
    private async Task WaitReadyAsync()
    {
        long started = Stopwatch.GetTimestamp();
        while (!await rig.Cluster.AreReadyAsync() && Stopwatch.GetElapsedTime(started) < ReadyLimit)
        {
            await Task.Delay(LookAgain);
        }
    }

    private void Tell(string function, string text) =>
        recorder.Record(Operation.Nemesis, OperationType.Info, function, new Told(text));
}
