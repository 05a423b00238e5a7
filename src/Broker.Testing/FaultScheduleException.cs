namespace Broker.Testing;

/// <summary>
/// A test failed under <see cref="TestCluster.RunWithFaultsAsync"/>. The inner exception is the failure, and the
/// message has the seed and the last faults.
/// </summary>
public sealed class FaultScheduleException : Exception
{
    private const int ShownFaults = 20;

    internal FaultScheduleException(int seed, IReadOnlyList<ScheduledFault> faults, Exception failure)
        : base(Describe(seed, faults, failure), failure)
    {
        Seed = seed;
        Faults = faults;
    }

    /// <summary>The value for <see cref="FaultScheduleOptions.Seed"/> that replays the schedule.</summary>
    public int Seed { get; }

    /// <summary>The faults that were injected, in order.</summary>
    public IReadOnlyList<ScheduledFault> Faults { get; }

    internal static string Describe(int seed, IReadOnlyList<ScheduledFault> faults, Exception failure) => string.Join(
        Environment.NewLine,
        [
            $"Failed with fault seed {seed}: {failure.Message}",
            $"To replay the faults, set FaultScheduleOptions.Seed or {FaultScheduleOptions.SeedVariable}={seed}.",
            .. faults.Select((fault, index) => $"  {index + 1}. {fault}").TakeLast(ShownFaults),
        ]);
}
