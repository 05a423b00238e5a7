using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Client.Transactions;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Producing;

/// <summary>
/// The one loop that takes batches from the queues and sends them, one request for each leader; answers are handled
/// as they come. A batch that failed in a way that passes goes back to the front of its queue under the same
/// sequence.
/// </summary>
internal sealed class BatchSender(
    ClientOptions options,
    ProducerOptions settings,
    ConnectionPool pool,
    MetadataCache metadata,
    BatchQueues queues,
    TransactionProtocol? transactions,
    Action relocate)
{
    private const string Rejected = "the broker rejected the batch";
    private const int MaxRequestBytes = 4 << 20;
    private static readonly TimeSpan LookAgain = TimeSpan.FromSeconds(1);

    private readonly LeaderWatch _leaders = new(options, pool, metadata);
    private readonly MinInSyncCheck _minInSync = new(options, metadata);
    private readonly ILogger _log = options.CreateLogger();
    private volatile ProducerIdentity _identity = ProducerIdentity.None;
    private Task _creating = Task.CompletedTask;

    public async Task RunAsync(CancellationToken token)
    {
        Dictionary<BrokerId, List<SentBatch>> ready = [];
        Func<ProducerIdentity> identity = () => transactions?.Identity ?? _identity;
        BackgroundStep identify = new(options, queues, IdentifyAsync);
        BackgroundStep refresh = new(options, queues, RefreshAsync);
        try
        {
            while (true)
            {
                token.ThrowIfCancellationRequested();
                identify.BeginPlan();
                refresh.BeginPlan();
                ClusterSnapshot snapshot = metadata.Current;
                SendPlan plan = queues.Collect(snapshot, identity, ready);
                foreach ((BrokerId broker, List<SentBatch> batches) in ready)
                {
                    Send(snapshot.ClusterId, snapshot.Brokers[broker], batches);
                }

                ready.Clear();
                if (plan.Leaderless > 0)
                    relocate();
                queues.LogFailures();
                if (plan.Leaderless > 0 || plan.NeedsIdentity)
                    options.ReportWait(plan.NeedsIdentity ? "a producer id" : "a partition that has no leader");
                bool isStale = options.Clock.GetUtcNow() - snapshot.TakenAt > options.MetadataMaxAge;
                long retry = Math.Min(
                    identify.Poll(plan.NeedsIdentity ? 1 : 0, token),
                    refresh.Poll(plan.Leaderless + (isStale ? 1 : 0), token));

                // Looks now and then even if nothing is due, so that what waits too long expires.
                long again = Math.Min(retry, Deadlines.After(options, LookAgain));
                await queues.WaitAsync(Math.Min(plan.NextLook ?? again, again), token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            // The producer was closed; it has flushed before.
            queues.LogFailures();
        }
    }

    private async Task IdentifyAsync(CancellationToken token)
    {
        string? cluster = metadata.Current.ClusterId;
        InitProducerIdRequest request = new() { TransactionTimeoutMs = int.MaxValue };
        InitProducerIdResponse response = await metadata.AskAnyAsync(request, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, "no producer id was assigned", null);
        _identity = new ProducerIdentity(response.ProducerId, response.ProducerEpoch) { ClusterId = cluster };
    }

    /// <summary>A topic that was deleted under waiting batches is auto-created, as for a first send.</summary>
    private async Task RefreshAsync(CancellationToken token)
    {
        ClusterSnapshot snapshot = await metadata.RefreshAsync(token).ConfigureAwait(false);
        if (!_creating.IsCompleted)
            return;

        // Other topics neither wait for a creation nor fail with it. This one's batches expire with the cause.
        _creating = Task.WhenAll(
            from topic in queues.CountRecords().Select(each => each.Topic).Distinct()
            where snapshot.Errors.GetValueOrDefault(topic) == ErrorCode.UnknownTopicOrPartition
            select metadata.RefreshForWriterAsync(topic, token)).Observed();
    }

    private void Send(string? cluster, HostAndPort address, List<SentBatch> batches)
    {
        int first = 0;
        long bytes = 0;
        for (int i = 0; i < batches.Count; i++)
        {
            bytes += batches[i].Batch.Bytes.Length;
            if (i + 1 == batches.Count || bytes + batches[i + 1].Batch.Bytes.Length > MaxRequestBytes)
            {
                _ = SendAsync(cluster, address, batches[first..(i + 1)]);
                (first, bytes) = (i + 1, 0);
            }
        }
    }

    private async Task SendAsync(string? cluster, HostAndPort address, List<SentBatch> batches)
    {
        ProduceRequest request = RequestFor(batches);
        IEnumerable<TopicPartition> partitions = batches.Select(each => each.Queue.Partition);
        ProduceResponse? response;
        bool sent = false;
        try
        {
            if (transactions is not null)
            {
                await transactions.AddPartitionsAsync(partitions).ConfigureAwait(false);
            }

            response = await _leaders
                .WaitAsync(
                    address,
                    partitions,
                    TimeSpan.Zero,
                    async token =>
                    {
                        BrokerConnection connection = await pool.GetAsync(address, token).ConfigureAwait(false);
                        if (cluster is not null && connection.ClusterId != cluster)
                            throw new UnreachableException($"cluster {connection.ClusterId} has replaced {cluster}");
                        sent = true;
                        return await SendAsync(connection, request, token).ConfigureAwait(false);
                    },
                    queues.Aborted)
                .ConfigureAwait(false);
        }
        catch (Exception e)
        {
            HandleLost(batches, queues.Aborted.IsCancellationRequested ? queues.Rejection ?? e : e, sent);
            if (e is UnreachableException)
            {
                await RefreshQuietlyAsync().ConfigureAwait(false);
            }

            return;
        }

        if (response is null)
        {
            batches.ForEach(each => queues.Complete(each, new Offset(-1)));
        }
        else if (Handle(batches, response))
        {
            await RefreshQuietlyAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Null where no answer is wanted.</summary>
    private async Task<ProduceResponse?> SendAsync(
        BrokerConnection connection, ProduceRequest request, CancellationToken token)
    {
        if (settings.Acks != Acks.None)
        {
            short version = transactions?.MaxProduceVersion ?? short.MaxValue;
            ProduceResponse response =
                await connection.SendAsync(request, version, options.RequestTimeout, token).ConfigureAwait(false);
            connection.Throttle(response.ThrottleTimeMs);
            return response;
        }

        await connection.SendOnlyAsync(request, token).ConfigureAwait(false);
        return null;
    }

    private void HandleLost(List<SentBatch> batches, Exception cause, bool sent)
    {
        foreach (SentBatch each in batches)
        {
            each.Batch.MayBeWritten |= sent;
            if (queues.TryRetryPipelined(each, cause))
                continue;
            if (cause is UnreachableException)
                Retry(each.Queue, cause, atOnce: false);
            else
                queues.Fail(each.Queue, cause);
        }
    }

    /// <summary>True if somebody else leads, and the answers did not say who that is now.</summary>
    private bool Handle(List<SentBatch> batches, ProduceResponse response)
    {
        Dictionary<TopicPartition, ProduceResponse.PartitionProduceResponse> answers = [];
        foreach (ProduceResponse.TopicProduceResponse topic in response.Responses)
        {
            foreach (ProduceResponse.PartitionProduceResponse partition in topic.PartitionResponses)
            {
                answers[new TopicPartition(topic.Name, partition.Index)] = partition;
            }
        }

        bool refresh = false;
        foreach (SentBatch sent in batches)
        {
            refresh |= answers.TryGetValue(sent.Queue.Partition, out ProduceResponse.PartitionProduceResponse? answer)
                ? Handle(sent, answer, response)
                : HandleMissing(sent);
        }

        return refresh;
    }

    private bool Handle(SentBatch sent, ProduceResponse.PartitionProduceResponse answer, ProduceResponse response)
    {
        // A broker that led before this batch came has passed it on, and says to whom.
        (PartitionQueue queue, ErrorCode code) = (sent.Queue, answer.ErrorCode);
        bool isNewer = TakeHint(queue.Partition, answer, response);
        if (code is ErrorCode.None or ErrorCode.DuplicateSequenceNumber)
        {
            Offset offset = new(code == ErrorCode.None ? answer.BaseOffset : -1);
            queues.Complete(sent, offset, isThrottled: response.ThrottleTimeMs > 0);
            return false;
        }

        sent.Batch.MayBeWritten |= code is ErrorCode.RequestTimedOut or ErrorCode.NotEnoughReplicasAfterAppend
            or ErrorCode.NotLeaderOrFollower or ErrorCode.UnknownServerError or ErrorCode.KafkaStorageError;
        if (queues.TryRetryPipelined(sent, new RequestException(code, Rejected, answer.ErrorMessage)))
            return !isNewer && Retriable.AsksForMetadata(code);

        if (code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge
            && queue.InFlight is { RecordCount: > 1, MayBeWritten: false })
        {
            queues.Split(queue);
            return false;
        }

        if (code is ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp && answer.RecordErrors.Count > 0)
        {
            FailInvalid(queue, answer);
            return false;
        }

        if (code is ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId && transactions is null)
        {
            _ = RenumberOrFailAsync(queue, new RequestException(code, Rejected, answer.ErrorMessage));
            return false;
        }

        string? permanent = code == ErrorCode.NotEnoughReplicas ? _minInSync.ProblemOf(queue.Partition) : null;
        RequestException error = new(code, Rejected, permanent ?? answer.ErrorMessage);
        if (permanent is not null || !Retriable.Is(code)
            || code is ErrorCode.CorruptMessage or ErrorCode.UnknownTopicId)
        {
            queues.Fail(queue, error);
            return false;
        }

        Retry(queue, error, atOnce: isNewer);
        return !isNewer && Retriable.AsksForMetadata(code);
    }

    /// <summary>The leader may know of a recreated topic before the client does. The batch stays in flight.</summary>
    private async Task RenumberOrFailAsync(PartitionQueue queue, RequestException rejection)
    {
        if (!IsNowhere(queue))
        {
            Task refresh = metadata.RefreshFromNowAsync(queues.Aborted);
            await refresh.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (IsNowhere(queue))
            queues.Renumber(queue);
        else
            queues.Fail(queue, rejection);
    }

    private void FailInvalid(PartitionQueue queue, ProduceResponse.PartitionProduceResponse answer)
    {
        (ErrorCode code, ProducerBatch batch) = (answer.ErrorCode, queue.InFlight!);
        string general = answer.ErrorMessage ?? ErrorText.MessageFor(code);
        SortedDictionary<int, string> reasons = [];
        foreach (ProduceResponse.BatchIndexAndErrorMessage record in answer.RecordErrors)
        {
            if ((uint)record.BatchIndex < (uint)batch.RecordCount)
                reasons.TryAdd(record.BatchIndex, record.BatchIndexErrorMessage ?? general);
        }

        RecordError[] invalid = [.. reasons.Select(each => new RecordError(each.Key, each.Value))];
        if (invalid.Length > 0 && !batch.MayBeWritten)
        {
            queues.FailRecords(queue, code, invalid);
            return;
        }

        // A broker validates before it detects a duplicate. If the rules changed after an attempt whose response was
        // lost, the log has the whole batch, and a smaller one under its sequence could hide the records after it.
        string what = invalid.Length == 0
            ? Rejected
            : $"the broker rejected a retried batch of {batch.RecordCount} records for record {invalid[0].Index}";
        queues.Fail(queue, new RequestException(code, what, invalid.Length == 0 ? general : invalid[0].Message));
    }

    private void Retry(PartitionQueue queue, Exception cause, bool atOnce)
    {
        if (!atOnce && queue.LastError?.Message != cause.Message)
        {
            _log.SendRetrying(queue.Partition, cause.Message);
        }

        options.ReportWait($"topic '{queue.Partition.Topic}'", cause.Message);
        queue.LastError = cause;
        ClientMetrics.Retried(queue.Partition, cause);
        queues.Requeue(queue, atOnce);
    }

    /// <summary>
    /// Whether the log that misses what was sent before this batch can't have the batch either: it was never sent to
    /// any other leader, the topic was recreated, or the log was restored from a point before those batches.
    /// </summary>
    private bool IsNowhere(PartitionQueue queue) =>
        !queue.InFlight!.MayBeWritten || !queue.IsNumberedFor(metadata.Current)
        || (metadata.Current.IdOf(queue.Partition.Topic) is { } now && now != queue.InFlight.Topic);

    private bool HandleMissing(SentBatch sent)
    {
        sent.Batch.MayBeWritten = true;
        if (!queues.TryRetryPipelined(sent, new ProtocolException("the response omits the partition")))
            queues.Requeue(sent.Queue);
        return true;
    }

    /// <summary>
    /// True: a newer leader was named. One that is not newer may be that of a topic that was created anew, whose epochs
    /// begin again.
    /// </summary>
    private bool TakeHint(
        TopicPartition partition, ProduceResponse.PartitionProduceResponse answer, ProduceResponse response)
    {
        if (answer.CurrentLeader is not { LeaderId.Value: >= 0 } leader)
        {
            return false;
        }

        HostAndPort? address = null;
        foreach (ProduceResponse.NodeEndpoint node in response.NodeEndpoints)
        {
            if (node.NodeId == leader.LeaderId)
            {
                address = new HostAndPort(node.Host, node.Port);
            }
        }

        return metadata.Hint(partition, leader.LeaderId, leader.LeaderEpoch, address);
    }

    private async Task RefreshQuietlyAsync()
    {
        try
        {
            await metadata.RefreshAsync(CancellationToken.None).ConfigureAwait(false);
            queues.Wake();
        }
        catch (Exception e) when (e is UnreachableException or RequestException or ObjectDisposedException)
        {
            // The batch is tried again anyway, and asks again then.
        }
    }

    private ProduceRequest RequestFor(List<SentBatch> batches)
    {
        ProduceRequest request = new()
        {
            TransactionalId = settings.TransactionalId,
            Acks = (short)settings.Acks,
            TimeoutMs = (int)options.RequestTimeout.TotalMilliseconds,
        };
        foreach (IGrouping<string, SentBatch> topic in batches.GroupBy(each => each.Queue.Partition.Topic))
        {
            ProduceRequest.TopicProduceData data = request.TopicData.Add();
            data.Name = topic.Key;
            foreach ((PartitionQueue queue, ProducerBatch batch) in topic)
            {
                ProduceRequest.PartitionProduceData partition = data.PartitionData.Add();
                partition.Index = queue.Partition.Partition;
                partition.Records = batch.Bytes;
            }
        }

        return request;
    }
}
