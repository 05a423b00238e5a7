using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>The metadata quorum's end of the <see cref="IMetadataPeerChannel"/>. Thread-safe; never blocks.</summary>
internal interface IMetadataPeerService
{
    /// <summary>Accepts a voter's connection. The service owns the stream, and closes it if it is not needed.</summary>
    void Accept(BrokerId peer, Stream stream);

    /// <summary>
    /// Handles a request, which may be a long poll. The response is empty if the request is unknown or malformed, or
    /// this broker cannot serve it.
    /// </summary>
    ValueTask<ReadOnlyMemory<byte>> AnswerAsync(
        BrokerId peer, ReadOnlyMemory<byte> request, CancellationToken cancellation);

    /// <summary>
    /// Writes the status for this broker's next heartbeat to its peers, and returns its length of at most 64 bytes. A
    /// channel need not carry heartbeats. With them, an idle quorum sends far fewer messages of its own.
    /// </summary>
    int WriteHeartbeat(Span<byte> into) => 0;

    /// <summary>Takes the status in a peer's heartbeat, which may be empty.</summary>
    void HeartbeatReceived(BrokerId peer, ReadOnlySpan<byte> status)
    {
    }
}
