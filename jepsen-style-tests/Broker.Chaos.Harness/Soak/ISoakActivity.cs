using Broker.Chaos.Reports;

namespace Broker.Chaos.Harness.Soak;

/// <summary>A part of a soak run that checks its own results instead of recording a history.</summary>
internal interface ISoakActivity
{
    /// <summary>Polled from another thread during the run. A count that stays at zero fails the run.</summary>
    IEnumerable<(string Meaning, long Count)> Evidence { get; }

    /// <summary>The result, after <see cref="VerifyAsync"/>.</summary>
    RunCheck Check { get; }

    /// <summary>Called once all features are on, before the first fault.</summary>
    Task PrepareAsync(CancellationToken token);

    /// <summary>Runs during the faults. The token fires after the last one has ended.</summary>
    Task RunAsync(CancellationToken until);

    /// <summary>Called once all replicas are in sync. Must leave no work running in the brokers.</summary>
    Task VerifyAsync(CancellationToken token);
}
