using Broker.Metadata;
using Broker.Model;
using Broker.Simulation.Time;

namespace Broker.Simulation.Metadata;

/// <summary>A member of a group whose voters are not the configured ones. A change takes effect at once.</summary>
internal sealed class VotingMember : MetadataMember, IMetadataVoters
{
    private readonly MetadataGroup _group;

    public VotingMember(EventQueue queue, MetadataGroup group, Life life, BrokerId broker, long index)
        : base(queue, group, life, broker, index) => _group = group;

    public IReadOnlyCollection<BrokerId> Voters => [.. _group.Voters];

    public ValueTask<QuorumDescription> DescribeAsync(CancellationToken cancellation) => new(new QuorumDescription(
        Leadership, Index, [.. Voters.Select(voter => new QuorumMember(voter, true, true, _group.Last, default))]));

    public async ValueTask<VoterOutcome> AddAsync(BrokerId broker, TimeSpan patience, CancellationToken cancellation)
    {
        await BarrierAsync(cancellation);
        return _group.AddVoter(broker);
    }

    public async ValueTask<VoterOutcome> RemoveAsync(BrokerId broker, TimeSpan patience, CancellationToken cancellation)
    {
        await BarrierAsync(cancellation);
        return _group.RemoveVoter(broker);
    }
}
