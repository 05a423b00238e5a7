using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>The metadata leader's direct view of the brokers, in addition to their heartbeats.</summary>
internal interface IBrokerProbe
{
    /// <summary>
    /// The broker's process, if it is reachable directly or by relay. Null means that it may be down.
    /// </summary>
    ProcessIncarnation? Seen(BrokerId broker);

    /// <summary>Collects the brokers' disk space reports.</summary>
    Task<DiskSurvey> AskDisksAsync(IEnumerable<BrokerId> brokers, CancellationToken cancellation);
}
