using System.Text.Json;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Coordination;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Transactions.Verifying;

/// <inheritdoc cref="ITransactionVerifier"/>
/// <param name="here">Verifies the transactional ids that this broker coordinates.</param>
internal sealed class MeshVerifier(
    IClusterView cluster, PeerMesh mesh, Func<VerificationRequest, Task<VerificationReply>> here) : ITransactionVerifier
{
    private static readonly PeerMethod Method = PeerMethods.VerifyTransaction;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Starts serving the calls of other brokers.</summary>
    public void Serve() => mesh.Handle(
        Method,
        async (_, body, _) => VerificationJson.Encode(await here(VerificationJson.DecodeAsk(body.Span))));

    public async Task<Verification> VerifyAsync(TransactionClaim claim, PartitionId partition)
    {
        ClusterImage image = cluster.Image;
        if (image.FindTopic(partition.Topic) is not { } topic
            || image.FindTopic(InternalTopics.TransactionState) is not { } coordinators)
        {
            return Verification.Refuse(PartitionFault.Busy);
        }

        var ask = new VerificationRequest(
            claim.Id, claim.Producer.Value, claim.Epoch, topic.Name, partition.Index, claim.Joins);
        BrokerId leader = cluster.LeaderOf(
            coordinators, KeyPartitions.Of(claim.Id, coordinators.Partitions.Count)).Leader;
        VerificationReply? reply = leader == cluster.Self ? await here(ask)
            : leader == BrokerId.None ? null
            : await AskAsync(leader, ask);
        return reply is null
            ? Verification.Refuse(PartitionFault.Busy)
            : new Verification(FaultOf((ErrorCode)reply.Error), reply.Number, reply.CoordinatorEpoch)
            {
                Prior = reply.Prior,
            };
    }

    private async Task<VerificationReply?> AskAsync(BrokerId leader, VerificationRequest ask)
    {
        PeerReply reply = await mesh.CallAsync(
            leader, Method, VerificationJson.Encode(ask), Patience, CancellationToken.None);
        try
        {
            return reply.IsOk ? VerificationJson.DecodeReply(reply.Body.Span) : null;
        }
        catch (JsonException)
        {
            // An unreadable response from a newer broker counts as no response.
            return null;
        }
    }

    private static PartitionFault FaultOf(ErrorCode error) => error switch
    {
        ErrorCode.None => PartitionFault.None,
        ErrorCode.InvalidTxnState => PartitionFault.NotOfTransaction,
        ErrorCode.ProducerFenced => PartitionFault.InvalidProducerEpoch,
        ErrorCode.InvalidProducerIdMapping => PartitionFault.UnknownTransaction,
        ErrorCode.PolicyViolation => PartitionFault.OverBudget,
        _ => PartitionFault.Busy,
    };
}
