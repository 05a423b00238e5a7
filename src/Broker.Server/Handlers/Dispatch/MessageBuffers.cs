using Broker.Protocol;
using Broker.Server.Network.Frames;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>The memory in which a broker decodes requests and encodes responses. Thread-safe.</summary>
internal sealed class MessageBuffers(long capacity)
{
    public NameCache Names { get; } = new();

    public ResponsePool Responses { get; } = new();

    public MessageMemory Memory { get; } = new(capacity);
}
