namespace Broker.Replication;

/// <summary>Limits the number and bytes of a group's in-flight proposals. Any thread.</summary>
internal sealed class ProposalQuota(int mostProposals, long mostBytes)
{
    private int _count;
    private long _bytes;

    public bool TryTake(int bytes)
    {
        int count = Interlocked.Increment(ref _count);
        long sum = Interlocked.Add(ref _bytes, bytes);
        if (count <= mostProposals && (sum <= mostBytes || sum == bytes))
            return true;

        Give(bytes);
        return false;
    }

    public void Give(int bytes)
    {
        Interlocked.Decrement(ref _count);
        Interlocked.Add(ref _bytes, -bytes);
    }
}
