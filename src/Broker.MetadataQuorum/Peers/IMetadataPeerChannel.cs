using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// The connections between brokers, as the metadata quorum needs them. Thread-safe. Implementations perform the
/// handshake, so a peer's broker id can be trusted.
/// </summary>
internal interface IMetadataPeerChannel
{
    /// <summary>Opens a dedicated, bidirectional byte stream to a voter. The caller disposes it.</summary>
    /// <exception cref="IOException">The voter can't be reached within the channel's own timeout.</exception>
    ValueTask<Stream> OpenAsync(BrokerId voter, CancellationToken cancellation);

    /// <summary>Sends a request. Null if the peer is unreachable or times out; only cancellation throws.</summary>
    ValueTask<ReadOnlyMemory<byte>?> CallAsync(
        BrokerId peer, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Starts accepting connections and requests. Called once, before anything is sent.</summary>
    void Serve(IMetadataPeerService service);
}
