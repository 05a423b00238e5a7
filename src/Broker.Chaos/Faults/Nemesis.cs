using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Faults;

/// <summary>Breaks the cluster by a schedule, one round after another, and writes down what it does.</summary>
internal sealed class Nemesis(Rig rig, Sights sights, IRecorder recorder)
{
    private static readonly TimeSpan ReadyLimit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentBag<string> _fired = [];
    private readonly Dictionary<Fault, int> _impaired = [];

    /// <summary>Goes on until the token is cancelled; then nothing is broken any more.</summary>
    public async Task RunAsync(Schedule schedule, CancellationToken until)
    {
        try
        {
            foreach (Strike strike in schedule.Throughout)
            {
                await BeginAsync(strike);
            }

            await PlayAsync(schedule.Rounds(), until);

            // Where nothing comes and goes, what is always on is all there is.
            await PassAsync(Timeout.InfiniteTimeSpan, until);
        }
        finally
        {
            await Task.WhenAll(schedule.Throughout.Select(EndAsync));
        }
    }

    /// <summary>Records each requested fault that was never injected.</summary>
    public void ReportUnfired(IEnumerable<string> requested)
    {
        foreach (string name in requested.Except(_fired))
        {
            Tell(Functions.FaultNotFired, name);
        }
    }

    /// <summary>Ends after the last round, or when the token is cancelled, with all faults healed.</summary>
    public async Task PlayAsync(IEnumerable<Round> rounds, CancellationToken until)
    {
        foreach (Round round in rounds)
        {
            if (!await PassAsync(round.Quiet, until))
            {
                return;
            }

            await Task.WhenAll(round.Strikes.Select(strike => StrikeAsync(strike, until)));
        }
    }

    private async Task StrikeAsync(Strike strike, CancellationToken until)
    {
        if (!await PassAsync(strike.After, until))
        {
            return;
        }

        try
        {
            await BeginAsync(strike);
            await PassAsync(strike.Lasts, until);
        }
        finally
        {
            await EndAsync(strike);
        }
    }

    private async Task BeginAsync(Strike strike)
    {
        Random dice = new(strike.Seed);
        Victims victims = await sights.FindAsync(strike.Aim, dice);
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

    private static async Task<bool> PassAsync(TimeSpan time, CancellationToken until)
    {
        await Task.Delay(time, until).ContinueWith(
            _ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        return !until.IsCancellationRequested;
    }
}
