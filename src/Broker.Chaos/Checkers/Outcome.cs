namespace Broker.Chaos.Checkers;

internal enum Outcome
{
    Passed,

    /// <summary>An anomaly was found. This outranks a part of the test that was not carried out.</summary>
    Failed,

    /// <summary>Nothing was found, but the run did not test what it was meant to.</summary>
    Inconclusive,
}
