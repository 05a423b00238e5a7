using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Ending;

/// <summary>Sends transaction markers to the leaders of their partitions.</summary>
internal interface IMarkerTransport
{
    /// <summary>Returns one outcome per request, or null if no valid response arrived.</summary>
    ValueTask<ImmutableArray<EndOutcome>?> CallAsync(
        BrokerId leader, ImmutableArray<MarkerRequest> wishes, TimeSpan patience, CancellationToken cancellation);
}
