namespace Broker.Chaos.Faults;

/// <summary>One fault of a round.</summary>
/// <param name="Seed">Decides the rest: it is the same whatever was asked of chance before.</param>
/// <param name="After">How long after the others' begin.</param>
/// <param name="Lasts">From its own begin on.</param>
internal sealed record Strike(Fault Fault, Aim Aim, int Seed, TimeSpan After, TimeSpan Lasts)
{
    /// <summary>A fixed broker id, which replaces the aim.</summary>
    public int? Broker { get; init; }
}
