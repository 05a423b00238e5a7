using Broker.Model;
using Broker.Protocol;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.HttpApi.Errors;

/// <summary>The HTTP status and the remedy for each Kafka error.</summary>
internal static class KafkaErrors
{
    public const string InvalidRemedy = "Correct the request; /api/v1/openapi.json describes every route.";

    public const string UnavailableRemedy =
        "See /api/v1/health, or use another broker. Before repeating a change, check whether it took effect.";

    public const string ForceRemedy = "To do it anyway, set force=true.";

    private const string ProtectionRemedy =
        "DELETE /api/v1/protections/NAME lifts a protection. For a prefix, add ?prefixed=true.";

    /// <param name="detail">Null keeps the error's text.</param>
    public static ProblemException Of(ChangeResult error, string? detail = null, ItemResult[]? results = null)
    {
        (int status, string? ofCode) = Classify(error.Code);
        (string text, string remedy) = (detail ?? error.Text, ofCode ?? InvalidRemedy);
        if (error.Cause is { Reason: RefusalReason.Protected })
            (text, remedy) = (ProtectionVisibility.WithoutCommands(text), ProtectionRemedy);
        else if (error.Cause is { NeedsForce: true })
            remedy = ForceRemedy;
        return new ProblemException(status, ErrorText.NameOf(error.Code), text, remedy)
        {
            Cause = error.Cause ?? (ofCode is null ? new(RefusalReason.InvalidRequest) : null),
            Results = results,
        };
    }

    private static (int Status, string? Remedy) Classify(ErrorCode code) => code switch
    {
        ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed
            or ErrorCode.ClusterAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed =>
            (403, "Ask an administrator to grant the permission with 'broker acl add'."),
        ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId =>
            (404, "Check the topic and partition. GET /api/v1/topics lists topics, and POST creates one."),
        ErrorCode.GroupIdNotFound => (404, "Check the name against /api/v1/groups and /api/v1/queues."),
        ErrorCode.ResourceNotFound => (404, "Check the name."),
        ErrorCode.BrokerIdNotRegistered => (404, "GET /api/v1/cluster lists the live brokers."),
        ErrorCode.NoReassignmentInProgress => (404, "GET /api/v1/reassignments lists those in progress."),
        ErrorCode.TopicAlreadyExists => (409, "Use the existing topic, or choose another name."),
        ErrorCode.NonEmptyGroup => (409, "Stop the group's consumers first."),
        ErrorCode.GroupSubscribedToTopic => (409, "Unsubscribe or stop the group's consumers of the topic first."),
        ErrorCode.GroupMaxSizeReached => (409, "An exclusive consumer must be the only one. Stop the other, or retry."),
        ErrorCode.ReassignmentInProgress => (409, "Wait for the reassignment to finish, or cancel it."),
        ErrorCode.SecurityDisabled => (409, "Set authorizer.class.name=StandardAuthorizer on every broker."),
        ErrorCode.UnsupportedVersion => (409, "Upgrade every broker, then run 'broker cluster finalize'."),
        ErrorCode.InvalidRecordState =>
            (409, "The lock has ended. A record that was not accepted or rejected is delivered again."),
        ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge =>
            (413, "Send smaller records, or raise the topic's max.message.bytes."),
        ErrorCode.InvalidRecord =>
            (400, "Correct the record. If the topic validates schemas, use the schema encoding."),
        ErrorCode.OffsetOutOfRange => (400, "Start again with from=earliest, from=latest or an offset in range."),
        ErrorCode.InvalidConfig => (400, "Correct the config. GET on a configs route lists the valid names."),
        ErrorCode.PolicyViolation =>
            (400, "Stay within the limit or protection, or change it. GET /api/v1/protections lists the protections."),
        ErrorCode.ThrottlingQuotaExceeded => (429, "Retry later."),
        ErrorCode.RequestTimedOut => (504, UnavailableRemedy),
        ErrorCode.CorruptMessage => (500, "Restore the object in remote storage, or read from a later offset."),
        ErrorCode.UnknownServerError => (500, "See the brokers' logs."),
        ErrorCode.BrokerNotAvailable or ErrorCode.NetworkException or ErrorCode.NotController
            or ErrorCode.LeaderNotAvailable or ErrorCode.NotLeaderOrFollower or ErrorCode.ReplicaNotAvailable
            or ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownLeaderEpoch or ErrorCode.OffsetNotAvailable
            or ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.KafkaStorageError
            or ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator
            or ErrorCode.ConcurrentTransactions or ErrorCode.UnstableOffsetCommit
            or ErrorCode.InconsistentTopicId => (503, UnavailableRemedy),
        _ => (400, null),
    };
}
