using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Services;

/// <summary>Maps the controller's refusals to Kafka error codes.</summary>
internal static class RefusalCode
{
    public const string CutOff = "This broker cannot reach the majority of the cluster or of its metadata voters. "
        + "Use another broker, and see `broker cluster health`.";

    /// <summary>The result of a revocation that is committed, and that some broker may not enforce.</summary>
    public const ErrorCode Unconfirmed = ErrorCode.BrokerNotAvailable;

    public static ErrorCode Of(RefusalReason reason) => reason switch
    {
        RefusalReason.InvalidTopicName => ErrorCode.InvalidTopicException,
        RefusalReason.TopicAlreadyExists => ErrorCode.TopicAlreadyExists,
        RefusalReason.UnknownTopic => ErrorCode.UnknownTopicOrPartition,
        RefusalReason.UnknownTopicId => ErrorCode.UnknownTopicId,
        RefusalReason.UnknownBroker => ErrorCode.BrokerIdNotRegistered,
        RefusalReason.InvalidPartitions => ErrorCode.InvalidPartitions,
        RefusalReason.InvalidReplicationFactor => ErrorCode.InvalidReplicationFactor,
        RefusalReason.InvalidReplicaAssignment => ErrorCode.InvalidReplicaAssignment,
        RefusalReason.InvalidConfig => ErrorCode.InvalidConfig,
        RefusalReason.InternalTopic => ErrorCode.InvalidTopicException,
        RefusalReason.InvalidRequest => ErrorCode.InvalidRequest,
        RefusalReason.NoReassignmentInProgress => ErrorCode.NoReassignmentInProgress,
        RefusalReason.BudgetFull or RefusalReason.TeamLimit or RefusalReason.Protected => ErrorCode.PolicyViolation,
        RefusalReason.NoRoom => ErrorCode.InvalidConfig,
        RefusalReason.LevelTooOld => ErrorCode.UnsupportedVersion,
        RefusalReason.UnsupportedLevel or RefusalReason.InvalidLevel => ErrorCode.InvalidUpdateVersion,
        _ => ErrorCode.UnknownServerError,
    };
}
