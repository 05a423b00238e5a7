using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Node;

/// <summary>Combines the reasons for which brokers should not lead the metadata. Thread-safe.</summary>
internal sealed class AvoidedLeaders(BrokerId self, IMetadataLog log)
{
    private readonly Lock _gate = new();
    private IReadOnlySet<BrokerId> _stalledDisks = new SortedSet<BrokerId>();
    private bool _lacksLinks;

    public void SetStalledDisks(IReadOnlySet<BrokerId> brokers)
    {
        lock (_gate)
        {
            _stalledDisks = brokers;
            Publish();
        }
    }

    public void SetLacksLinks(bool lacksLinks)
    {
        lock (_gate)
        {
            _lacksLinks = lacksLinks;
            Publish();
        }
    }

    private void Publish() =>
        log.AvoidLeaders(_lacksLinks ? new SortedSet<BrokerId>(_stalledDisks) { self } : _stalledDisks);
}
