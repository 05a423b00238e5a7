using System.Text.Json.Serialization;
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
internal sealed class TransactionVerifier(
    IClusterView cluster, PeerMesh mesh, Func<VerificationRequest, Task<VerificationReply>> here)
    : ITransactionVerifier
{
    public static readonly PeerCall<VerificationRequest, VerificationReply> Call = new(
        PeerMethods.VerifyTransaction,
        PeerCodec.Json(VerificationJson.Default.VerificationRequest),
        PeerCodec.Json(VerificationJson.Default.VerificationReply));

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>Starts serving the calls of other brokers.</summary>
    public void Serve() => mesh.Serve(Call, (_, request, _) => new(here(request)));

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
            : (await mesh.SendAsync(leader, Call, ask, Patience, CancellationToken.None)).Value;
        return reply is null
            ? Verification.Refuse(PartitionFault.Busy)
            : new Verification(FaultOf((ErrorCode)reply.Error), reply.Number, reply.CoordinatorEpoch)
            {
                Prior = reply.Prior,
            };
    }

    private static PartitionFault FaultOf(ErrorCode error) => error switch
    {
        ErrorCode.None => PartitionFault.None,
        ErrorCode.InvalidTxnState or ErrorCode.UnknownProducerId => PartitionFault.NotOfTransaction,
        ErrorCode.ProducerFenced => PartitionFault.InvalidProducerEpoch,
        ErrorCode.InvalidProducerIdMapping => PartitionFault.UnknownTransaction,
        ErrorCode.PolicyViolation => PartitionFault.OverBudget,
        _ => PartitionFault.Busy,
    };
}

[JsonSerializable(typeof(VerificationRequest))]
[JsonSerializable(typeof(VerificationReply))]
internal sealed partial class VerificationJson : JsonSerializerContext;
