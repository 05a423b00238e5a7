using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Services;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers.Fetching;

/// <summary>Translates the results of a fetch into the partitions of its response.</summary>
internal sealed class FetchEncoding(LeaderHints hints)
{
    public const short FirstWithLeaders = 16;

    private const short FirstWithStorageError = 6;

    public void Fill(FetchResponse response, FetchRound round, in RequestContext context)
    {
        RecycledList<FetchResponse.PartitionData>? partitions = null;
        FetchKey last = default;
        for (int i = 0; i < round.Count; i++)
        {
            FetchPart part = round[i];
            if (!part.IsTold)
                continue;

            if (partitions is null || !part.Key.IsOfSameTopic(last))
                partitions = AddTopic(response, part.Key);
            last = part.Key;
            Fill(partitions.Add(), part, response, context);
        }
    }

    /// <summary>
    /// Lists all partitions of an implicit session: those of the round, which has the same order, and between them the
    /// stored results of the quiet ones. Stores the results of those that may become quiet.
    /// </summary>
    public void Fill(
        FetchResponse response, FetchRound round, ReadOnlySpan<SessionPartition> listed, in RequestContext context)
    {
        byte[]?[] stored = new byte[listed.Length][];
        using var scratch = new ProtocolWriter();
        for (int i = 0, next = 0; i < listed.Length;)
        {
            (int first, FetchKey topic) = (i, listed[i].Key);
            RecycledList<FetchResponse.PartitionData> partitions = AddTopic(response, topic);
            for (; i < listed.Length && listed[i].Key.IsOfSameTopic(topic); i++)
            {
                if (next == round.Count || round[next].Remembered != listed[i])
                {
                    stored[i] = listed[i].Response;
                    continue;
                }

                (FetchPart part, FetchResponse.PartitionData result) = (round[next++], partitions.Add());
                Fill(result, part, response, context);
                listed[i].Response = part.MayBecomeQuiet ? Encode(result, scratch, context.Version) : null;
            }

            partitions.Interleaved = stored.AsMemory(first..i);
        }
    }

    private static RecycledList<FetchResponse.PartitionData> AddTopic(FetchResponse response, in FetchKey key)
    {
        FetchResponse.FetchableTopicResponse topic = response.Responses.Add();
        (topic.Topic, topic.TopicId) = (key.Name, key.Topic);
        return topic.Partitions;
    }

    private static byte[] Encode(FetchResponse.PartitionData result, ProtocolWriter scratch, short version)
    {
        scratch.Reset();
        result.Write(scratch, version);
        return scratch.ToArray();
    }

    private void Fill(
        FetchResponse.PartitionData answer, FetchPart part, FetchResponse response, in RequestContext context)
    {
        answer.PartitionIndex = part.Index;
        answer.ErrorCode = part.Code == ErrorCode.KafkaStorageError && context.Version < FirstWithStorageError
            ? ErrorCode.NotLeaderOrFollower
            : part.Code;
        answer.Records = RecordBytes.Empty;
        AddAborted(answer, part);
        (answer.HighWatermark, answer.LastStableOffset, answer.LogStartOffset) = (-1, -1, -1);
        if (part.Partition is not null)
        {
            answer.HighWatermark = part.Outcome.HighWatermark.Value;
            answer.LastStableOffset = part.Outcome.LastStable.Value;
            answer.LogStartOffset = part.Outcome.LogStart.Value;
        }

        if (PartitionFinder.WantsHint(answer.ErrorCode))
            AddHint(answer, part, response, context);
        else if (answer.ErrorCode == ErrorCode.None && part.Outcome.Diverging is { } end)
            answer.DivergingEpoch = new() { Epoch = end.Epoch.Value, EndOffset = end.End.Value };
        else if (part.IsSentAway)
            answer.PreferredReadReplica = part.Preferred;
        else if (answer.ErrorCode == ErrorCode.None && part.Slices.Bytes > 0)
            answer.Records = new RecordBytes(part.Slices.Pieces);
    }

    // Null for read_uncommitted, whose clients ignore the list.
    private static void AddAborted(FetchResponse.PartitionData answer, FetchPart part)
    {
        answer.AbortedTransactions = part.Position.ReadCommitted ? answer.AbortedTransactions ?? new() : null;
        foreach (AbortedTransaction aborted in part.Outcome.Aborted ?? [])
        {
            FetchResponse.AbortedTransaction entry = answer.AbortedTransactions!.Add();
            (entry.ProducerId, entry.FirstOffset) = (aborted.Producer, aborted.First.Value);
        }
    }

    private void AddHint(
        FetchResponse.PartitionData answer, FetchPart part, FetchResponse response, in RequestContext context)
    {
        bool followsHints = context.Version >= FirstWithLeaders;
        if (hints.Find(answer.ErrorCode, part.Topic, part.Index, followsHints, context) is not var (leader, node))
            return;

        answer.CurrentLeader = new() { LeaderId = leader.Leader, LeaderEpoch = leader.Epoch.Value };
        foreach (FetchResponse.NodeEndpoint known in response.NodeEndpoints)
        {
            if (known.NodeId == leader.Leader)
                return;
        }

        FetchResponse.NodeEndpoint endpoint = response.NodeEndpoints.Add();
        (endpoint.NodeId, endpoint.Host, endpoint.Port) = (leader.Leader, node.Address.Host, node.Address.Port);
        endpoint.Rack = node.Rack;
    }
}
