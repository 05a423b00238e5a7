namespace Broker.Chaos.Checkers;

/// <summary>The values are the exit codes of the commands.</summary>
internal enum Outcome
{
    Passed = 0,

    /// <summary>An anomaly was found. This outranks a part of the test that was not carried out.</summary>
    Failed = 1,

    /// <summary>Nothing was found, but the run did not test what it was meant to.</summary>
    Inconclusive = 2,
}
