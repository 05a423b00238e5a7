using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Partitions;

/// <summary>A pool of proposals that all partitions of a broker share.</summary>
internal sealed class ProduceProposalPool(Deadlines deadlines, long maxBytes = long.MaxValue)
{
    private const int MostKept = 4096;

    private readonly StripedPool<ProduceProposal> _kept = new(MostKept);

    public Deadlines Deadlines => deadlines;

    /// <summary>
    /// Bounds the batches in flight. The request budget alone does not: a batch can grow when it is recompressed, and
    /// it outlives a request that times out.
    /// </summary>
    public MemoryBudget Memory { get; } = new(maxBytes);

    public ProduceProposal Rent() => _kept.TryTake() ?? new ProduceProposal(this);

    public void Return(ProduceProposal proposal) => _kept.TryAdd(proposal);
}
