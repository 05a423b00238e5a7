using Broker.Model;
using Broker.Protocol;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;

namespace Broker.SchemaRegistry.Tests.Support;

/// <summary>The registry's log in memory, with compaction and lost responses.</summary>
internal sealed class MemoryLog : ISchemaLog
{
    /// <summary>Small, so that pages end within batches.</summary>
    private const int PageRecords = 5;

    private static readonly RouteError Lost = new(ErrorCode.NetworkException, "The response was lost.");

    private readonly Lock _gate = new();
    private List<IncomingRecord> _records = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _end;

    public ClusterId Cluster { get; init; } = new(Guid.NewGuid());

    public int Recoveries { get; init; }

    public bool IsDown { get; set; }

    /// <summary>Decides per append whether its request, or else its response, is lost.</summary>
    public Func<(bool Request, bool Response)> Losses { get; set; } = () => default;

    public int Count => _records.Count;

    public Task<(long End, RouteError? Error)> FindEndAsync()
    {
        lock (_gate)
            return Task.FromResult((_end, IsDown ? Lost : null));
    }

    public async Task<(FetchResult Page, long Next)> ReadAsync(long offset, CancellationToken stop)
    {
        while (true)
        {
            Task wait;
            lock (_gate)
            {
                wait = _changed.Task;
                if (offset < _end)
                {
                    IncomingRecord[] page = [.. _records.Where(each => each.Offset >= offset).Take(PageRecords)];
                    long next = page[^1].Offset + 1;
                    return (new FetchResult(page) { IsCaughtUp = next == _end }, next);
                }
            }

            await wait.WaitAsync(stop);
        }
    }

    public Task<RouteError?> AppendAsync(long expectedEnd, IReadOnlyList<(byte[] Key, byte[]? Value)> records)
    {
        lock (_gate)
        {
            (bool losesRequest, bool losesResponse) = Losses();
            if (IsDown || losesRequest)
                return Task.FromResult<RouteError?>(Lost);
            if (expectedEnd != _end)
                return Task.FromResult<RouteError?>(new(ErrorCode.OffsetOutOfRange, "Conflict."));

            foreach ((byte[] key, byte[]? value) in records)
            {
                _records.Add(new IncomingRecord(0, _end++, 0)
                {
                    Key = key,
                    Value = value is null ? default(ReadOnlyMemory<byte>?) : new ReadOnlyMemory<byte>(value),
                });
            }

            Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            return Task.FromResult(losesResponse ? Lost : null);
        }
    }

    /// <summary>Keeps the last record of each key, and no tombstone.</summary>
    public void Compact()
    {
        lock (_gate)
        {
            _records = [.. _records.GroupBy(each => Convert.ToHexString(each.Key!.Value.Span), (_, all) => all.Last())
                .Where(each => each.Value is not null).OrderBy(each => each.Offset)];
        }
    }

    /// <summary>The current content, in a new cluster.</summary>
    public MemoryLog Restore()
    {
        lock (_gate)
            return new MemoryLog { Recoveries = Recoveries + 1, _records = [.. _records], _end = _end };
    }
}
