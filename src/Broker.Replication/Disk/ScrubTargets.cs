using System.Buffers.Binary;
using Broker.Model;

namespace Broker.Replication;

/// <summary>Selects the logs of a scrub pass, and their order.</summary>
internal sealed class ScrubTargets(
    Func<IReadOnlyList<Replica>> replicas, Func<PartitionId, Replica?> find, ProcessIncarnation process)
{
    /// <summary>
    /// All local partitions, starting at one that is random per process. Returns ids, so that the queue holds no
    /// reference to a replica that is stopped or reopened during the pass.
    /// </summary>
    public Queue<PartitionId> All()
    {
        IReadOnlyList<Replica> here = replicas();
        var all = new Queue<PartitionId>(here.Count);
        int first = here.Count == 0 ? 0 : (int)(Chance() % (uint)here.Count);
        for (int i = 0; i < here.Count; i++)
            all.Enqueue(here[(first + i) % here.Count].Id);
        return all;
    }

    public Replica? Find(PartitionId id) => find(id);

    private uint Chance()
    {
        Span<byte> drawn = stackalloc byte[16];
        process.Value.TryWriteBytes(drawn);
        return BinaryPrimitives.ReadUInt32LittleEndian(drawn);
    }
}
