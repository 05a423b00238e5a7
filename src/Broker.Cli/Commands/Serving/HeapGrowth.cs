namespace Broker.Cli.Commands.Serving;

/// <summary>
/// Decides when a busy broker starts a background collection. The runtime waits until its old generations have about
/// doubled, so under a steady load, resident memory would rise for many minutes before it falls.
/// </summary>
internal sealed class HeapGrowth
{
    private const long MinGrowthBytes = 8 << 20;
    private const int MinSamples = 6;

    private long _lowest = long.MaxValue;
    private int _samples;

    /// <summary>Takes a periodic sample. If it returns true, the caller starts a collection.</summary>
    public bool IsCollectionDue(long heapBytes)
    {
        _lowest = Math.Min(_lowest, heapBytes);
        if (++_samples < MinSamples || heapBytes - _lowest < Math.Max(MinGrowthBytes, _lowest / 8))
            return false;

        (_lowest, _samples) = (heapBytes, 0);
        return true;
    }
}
