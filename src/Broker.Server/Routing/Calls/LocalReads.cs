using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Partitions;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Operations;
using Broker.Server.Services;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Routing.Calls;

/// <summary>Serves routed reads, browses and offset lookups from this broker's replicas.</summary>
internal sealed class LocalReads(
    IClusterView cluster, FetchService fetches, PartitionService partitions, ShareReplicas shares)
{
    private static readonly Term AnyEpoch = new(-1);

    public async ValueTask<RoutedResult> ListOffsetsAsync(ListOffsetsCall call)
    {
        if (cluster.Image.FindTopic(call.Topic) is not { } topic)
            return RoutedResult.Of(call, ErrorCode.UnknownTopicId);

        Task<OffsetResult>[] lookups = Array.ConvertAll(call.Partitions, each => LookUpAsync(call, topic, each));
        var parts = new PartResult[lookups.Length];
        for (int i = 0; i < parts.Length; i++)
            parts[i] = await lookups[i];
        return new RoutedResult(parts);
    }

    public async ValueTask<RoutedResult> ReadAsync(LogReadCall call)
    {
        (_, int maxBytes, TimeSpan wait) = call.Limits;
        FetchRound round = fetches.Rent();
        try
        {
            foreach ((int index, long offset) in call.Partitions)
            {
                long start = call is BrowseCall browse ? StartOf(browse, index) : offset;
                var from = new FetchPosition(new(Math.Max(offset, start)), AnyEpoch, AnyEpoch, call.ReadCommitted);
                round.Add().Ask(new FetchKey("", call.Topic, index), from, maxBytes);
            }

            fetches.Locate(call.Caller, round, byId: true, rack: "");
            if (!await fetches.ReadAsync(round, 1, maxBytes) && wait > TimeSpan.Zero)
                await fetches.WaitAsync(call.Caller with { Timeout = wait }, round, 1, maxBytes, new());
            fetches.Complete(round);
            return new RoutedResult([.. round.Parts.Select(part => ResultOf(call, part))]) { Owner = round };
        }
        catch
        {
            round.Dispose();
            throw;
        }
    }

    private async Task<OffsetResult> LookUpAsync(ListOffsetsCall call, TopicImage topic, ReadPosition wanted)
    {
        (ErrorCode error, OffsetOutcome found) = await partitions.ListOffsetAsync(
            call.Caller, new(topic.Name, wanted.Partition), wanted.Offset, AnyEpoch, call.ReadCommitted);
        return new(wanted.Partition, error, found.Message) { Offset = found.Offset.Value };
    }

    /// <summary>Dead letters that wait only for a redrive precede the group's start offset.</summary>
    private long StartOf(BrowseCall call, int index)
    {
        if (shares.Find(new(call.Topic, index), call.Group).Share is not { } share)
            return 0;
        using (share.Enter(out DeliveryMachine? machine))
            return (machine is { Retries.KeepsLetters: true } ? machine.Ledger.Start : share.Start) ?? 0;
    }

    private LogReadResult ResultOf(LogReadCall call, FetchPart part)
    {
        var result = new LogReadResult(part.Index, part.Code, part.Outcome.Message)
        {
            IsDownloading = part.Outcome.Download is not null,
            Start = part.Outcome.LogStart.Value,
            End = (call.ReadCommitted ? part.Outcome.LastStable : part.Outcome.HighWatermark).Value,
            Aborted = part.Outcome.Aborted ?? [],
            Records = part.Slices.Bytes > 0 ? new RecordBytes(part.Slices.Pieces) : default,
        };
        return call is BrowseCall browse && part.Code == ErrorCode.None ? Unfinished(browse, part, result) : result;
    }

    private LogReadResult Unfinished(BrowseCall call, FetchPart part, LogReadResult read)
    {
        (SharePartition? share, ErrorCode error) = shares.Find(new(call.Topic, part.Index), call.Group);
        if (error != ErrorCode.None)
            return new(part.Index, ErrorCode.NotLeaderOrFollower);

        long first = part.Position.Offset.Value, end = part.Slices.Bytes > 0 ? part.Slices.NextOffset.Value : first;
        List<AcquiredRange> ranges = first < end ? [new(first, end - 1, 0)] : [];
        if (share is null)
            return read with { Start = first, Ranges = ranges };

        using (share.Enter(out DeliveryMachine? machine))
        {
            if (machine is null)
                return share.IsClosed ? new(part.Index, ErrorCode.NotLeaderOrFollower) : read with { Ranges = ranges };

            // In a queue, a redrive passes for good what it does not see here, and a transaction may abort.
            bool showsAll = machine.Ledger.TakesDeadLetters && !share.Kind.HoldsDeadLetters;
            ranges.Clear();
            for (long at = Math.Max(first, machine.Ledger.Start); at < end;)
            {
                OffsetRun<RecordState> run = machine.Ledger.At(at);
                bool isWaiting = run.Value.Status == RecordStatus.Available || run.Value == LetterLedger.GivenUp;
                if (showsAll ? run.Value.Status != RecordStatus.Finished : isWaiting)
                    ranges.Add(new(at, Math.Min(run.End, end) - 1, (short)run.Value.Deliveries));
                at = run.End;
            }
        }

        return read with { Start = first, Ranges = ranges };
    }
}
