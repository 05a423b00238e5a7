using Broker.Protocol;
using Broker.Server.Configuration;
using Broker.Server.Network.Frames;
using Broker.Server.Services.Listings;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>The memory in which a broker decodes requests and encodes responses. Thread-safe.</summary>
internal sealed class MessageBuffers(ResourceLimits resources, ListingSizes sizes, TimeProvider time)
{
    public NameCache Names { get; } = new();

    public ResponsePool Responses { get; } = new();

    public MessageMemory Memory { get; } = new(resources.MessageBytes);

    public ListingSizes Sizes => sizes;

    public ListingMemory Listings { get; } = new(HeapShare.Listings.BytesOf(resources), time);

    /// <summary>For admin operations, which may wait for the <see cref="Listings"/> of any broker.</summary>
    public ListingMemory AdminListings { get; } = new(HeapShare.Listings.BytesOf(resources), time);

    public bool IsLow => Memory.IsLow || Listings.WaitsForReaders || AdminListings.WaitsForReaders;
}
