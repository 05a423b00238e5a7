using Broker.Client.Membership;
using Broker.Client.Telemetry;
using Broker.Model;
using Broker.Protocol;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Consuming;

/// <summary>Finds the starting offsets of cursors: the group's committed offset, or a lookup at the leader.</summary>
internal sealed class PositionResolver(
    ClientOptions options, ConsumerOptions settings, ConsumerState state, OffsetLookup lookup, GroupOffsets? group)
{
    private readonly ILogger _log = options.CreateLogger();

    public static StartPosition StartOf(ConsumerOptions settings) =>
        settings.OffsetReset == OffsetResetPolicy.Latest ? StartPosition.Latest : StartPosition.Earliest;

    /// <summary>Adds the lookups that are due. The caller holds the state's lock.</summary>
    public void Plan(List<Func<Task>> requests, CancellationToken token)
    {
        List<CursorRequest> fromGroup = [];
        foreach (PartitionCursor cursor in state.Cursors.Values)
        {
            if (cursor.HasPosition || cursor.IsBusy || cursor.Error is not null)
                continue;
            CursorRequest request = CursorRequest.Begin(cursor);
            if (cursor.Start is { } start)
                requests.Add(() => ResolveAsync([request], LookUpAsync(cursor.Partition, start, token), token));
            else
                fromGroup.Add(request);
        }

        if (fromGroup.Count > 0)
            requests.Add(() => ResolveAsync(fromGroup, FetchCommittedAsync(fromGroup, token), token));
    }

    private async Task ResolveAsync(
        List<CursorRequest> requests, Task<Action<PartitionCursor>> result, CancellationToken token)
    {
        Action<PartitionCursor> apply;
        try
        {
            apply = await result.ConfigureAwait(false);
        }
        catch (Exception e) when (Retriable.Is(e))
        {
            await Task.Delay(options.RetryBackoffMax, options.Clock, token).ConfigureAwait(false);
            apply = cursor => _log.FetchRetrying(cursor.Partition, e.Message);
        }
        catch (RequestException e)
        {
            apply = cursor => cursor.Error = e;
        }

        state.Update(() =>
        {
            foreach (CursorRequest request in requests.Where(each => each.IsCurrent))
            {
                request.Cursor.IsBusy = false;
                apply(request.Cursor);
            }
        });
    }

    private async Task<Action<PartitionCursor>> LookUpAsync(
        TopicPartition partition, StartPosition start, CancellationToken token)
    {
        Offset offset = await lookup.ResolveAsync(partition, start, token).ConfigureAwait(false);
        return cursor => cursor.MoveTo(offset);
    }

    private async Task<Action<PartitionCursor>> FetchCommittedAsync(
        List<CursorRequest> requests, CancellationToken token)
    {
        Dictionary<TopicPartition, PartitionOffset> committed = group is null
            ? []
            : await group.FetchStartsAsync([.. requests.Select(request => request.Cursor.Partition)], token)
                .ConfigureAwait(false);
        return cursor =>
        {
            if (committed.TryGetValue(cursor.Partition, out PartitionOffset found))
            {
                cursor.MoveTo(found.Offset, found.Epoch);
                (cursor.Committed, cursor.CommittedMetadata) = (found.Offset, found.Metadata);
                cursor.TopicId = found.TopicId;
                if (state.SkipsCompleted)
                    cursor.Completed = CommitMetadata.Parse(found.Metadata, found.Offset).Completed;
            }
            else if (cursor.Checkpoint != PartitionCursor.Unknown)
            {
                cursor.Rewind(cursor.Checkpoint);
            }
            else if (state.IsSubscribed && group?.Initial?.IsAddedLater(cursor.Partition) == true)
            {
                cursor.Restart(StartPosition.Earliest);
            }
            else if (settings.OffsetReset != OffsetResetPolicy.Error)
            {
                cursor.Restart(StartOf(settings));
            }
            else
            {
                string what = $"{cursor.Partition} has no committed offset";
                cursor.Error = new RequestException(ErrorCode.OffsetOutOfRange, what, "seek, or change OffsetReset")
                {
                    Partition = cursor.Partition,
                };
            }
        };
    }
}
