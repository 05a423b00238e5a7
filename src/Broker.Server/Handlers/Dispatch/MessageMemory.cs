using Broker.Protocol;
using Broker.Server.Network;
using Broker.Storage;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>
/// The memory for decoded requests and for responses other than records and listings. Both can be far larger than the
/// request on the wire. From half the budget on, connections stop pipelining. When it is used up, large messages are
/// shed.
/// </summary>
internal sealed class MessageMemory(long capacity)
{
    /// <summary>A message up to this size is never shed, so heartbeats and commits continue under overload.</summary>
    public const int SmallBytes = 16 << 10;

    /// <summary>An estimate for one array element: its request object, handler state and response object.</summary>
    public const int ElementBytes = 512;

    /// <summary>An estimate for the result of one number in a listing's request, such as a partition index.</summary>
    public const int NumberBytes = 256;

    /// <summary>An estimate for the tasks and bookkeeping of one request or response.</summary>
    public const int BaseBytes = 2048;

    public MemoryBudget Budget { get; } = new(capacity);

    public int MaxElements { get; } = (int)Math.Min(capacity / ElementBytes, ProtocolReader.DefaultMaxElements);

    /// <summary>Memory pressure lowers only this mark, because shedding closes a connection.</summary>
    public bool IsLow => Budget.Used > HeapPressure.OfProcess.Scale(capacity) / 2;

    /// <summary>Returns the bytes reserved, which the caller releases to <see cref="Budget"/>.</summary>
    /// <exception cref="ClientLostException">The message is shed by closing its connection.</exception>
    public long Reserve(long bytes, ApiKey api)
    {
        if (bytes <= SmallBytes)
        {
            Budget.Reserve(bytes);
        }
        else if (bytes > capacity || !Budget.TryReserve(bytes))
        {
            throw new ClientLostException(
                $"its {api} request needs {bytes} bytes of memory, and {Budget.Used} of {capacity} are in use; "
                + "reduce the load or give the broker more memory");
        }

        return bytes;
    }
}
