using System.Buffers;

namespace Broker.Chaos.Histories.Storage;

/// <summary>
/// Encodes operations into blocks as they arrive. Each is its kind, the time since the one before, its process, and the
/// length of the rest: its error, if any, and its value. One thread at a time.
/// </summary>
internal sealed class OperationBuffer
{
    private readonly BlockStore _store = new();
    private readonly List<OperationList.StoredBlock> _blocks = [];
    private readonly Dictionary<(string, OperationType, bool, Contents), OperationKind> _kinds = [];
    private readonly ArrayBufferWriter<byte> _block = new();
    private readonly ArrayBufferWriter<byte> _rest = new();
    private ulong _blockKinds;
    private long _lastTime;
    private string? _disorder;

    public int Count { get; private set; }

    public static OperationList ToList(IEnumerable<Operation> operations)
    {
        OperationBuffer buffer = new();
        foreach (Operation operation in operations)
            buffer.Add(operation);
        return buffer.ToList();
    }

    public void Add(Operation operation)
    {
        _rest.ResetWrittenCount();
        if (operation.Error is { } error)
            _rest.WriteText(error);
        ValueCodec.Write(_rest, operation.Value);

        OperationKind kind = KindOf(operation);
        _blockKinds |= OperationList.BitOf(kind);
        _block.WriteNumber(kind.Id);
        _block.WriteNumber(operation.Time - _lastTime);
        _block.WriteNumber(operation.Process);
        _block.WriteNumber(_rest.WrittenCount);
        _block.Write(_rest.WrittenSpan);
        _lastTime = operation.Time;
        if (operation.Index != Count)
            _disorder ??= $"operation {Count} has the index {operation.Index}: something is missing or out of order";

        Count = checked(Count + 1);
        if (Count % OperationList.BlockLength != 0)
            return;

        _blocks.Add(new OperationList.StoredBlock(_store.Add(_block.WrittenSpan), _blockKinds));
        _block.ResetWrittenCount();
        (_blockKinds, _lastTime) = (0, 0);
    }

    /// <summary>The operations so far. Later ones do not change the result.</summary>
    public OperationList ToList() => new(
        [.. _blocks, new OperationList.StoredBlock(BlockStore.InMemory(_block.WrittenSpan.ToArray()), _blockKinds)],
        [.. _kinds.Values.OrderBy(kind => kind.Id)],
        Count)
    {
        Disorder = _disorder,
    };

    private OperationKind KindOf(Operation operation)
    {
        Contents contents = ValueCodec.ContentsOf(operation.Value) | (operation.Error is null ? 0 : Contents.Error)
            | (operation.IsCorrupt ? Contents.CorruptRecord : 0);
        bool isNemesis = operation.Process == Operation.Nemesis;
        var key = (operation.Function, operation.Type, isNemesis, contents);
        return _kinds.TryGetValue(key, out OperationKind? kind)
            ? kind
            : _kinds[key] = new OperationKind(_kinds.Count, operation.Function, operation.Type, isNemesis, contents);
    }
}
