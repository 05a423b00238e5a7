namespace Broker.Interleaving;

/// <summary>A schedule that failed, with its seed and its last thread switches.</summary>
public sealed class InterleavingException(int seed, string reason, string switches, Exception? cause)
    : Exception($"seed {seed}: {reason}\nReplay with {Interleavings.SeedVariable}={seed}.\n{switches}", cause)
{
    public int Seed => seed;

    public string Reason => reason;
}
