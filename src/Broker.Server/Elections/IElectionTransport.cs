using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Elections;

/// <summary>Sends election requests to another broker.</summary>
internal interface IElectionTransport
{
    /// <summary>Returns one outcome per request, or null if no valid response arrived.</summary>
    ValueTask<ImmutableArray<ElectionOutcome>?> CallAsync(
        BrokerId leader, ImmutableArray<Handover> wishes, TimeSpan patience, CancellationToken cancellation);
}
