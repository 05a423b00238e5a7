using Broker.Metadata;
using Broker.MetadataQuorum;

namespace Broker.Server;

/// <summary>Joins the metadata quorum. The node disposes the log if it is disposable.</summary>
/// <param name="fatal">Called if the log cannot continue, as after a failed flush. The broker must stop.</param>
internal delegate ValueTask<IMetadataLog> OpenMetadataLog(
    QuorumOptions options, IMetadataPeerChannel channel, Action<Exception> fatal, CancellationToken cancellation);
