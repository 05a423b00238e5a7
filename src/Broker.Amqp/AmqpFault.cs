using Broker.Protocol;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp;

/// <summary>An AMQP error. The catcher decides what it ends: a delivery, a link, a session or the connection.</summary>
internal sealed class AmqpFault(string condition, string description) : Exception(description)
{
    public const string ConnectionForced = "amqp:connection:forced";
    public const string DecodeError = "amqp:decode-error";
    public const string FramingError = "amqp:connection:framing-error";
    public const string FrameSizeTooSmall = "amqp:frame-size-too-small";
    public const string IllegalState = "amqp:illegal-state";
    public const string InternalError = "amqp:internal-error";
    public const string InvalidField = "amqp:invalid-field";
    public const string MessageSizeExceeded = "amqp:link:message-size-exceeded";
    public const string NotAllowed = "amqp:not-allowed";
    public const string NotFound = "amqp:not-found";
    public const string NotImplemented = "amqp:not-implemented";
    public const string PreconditionFailed = "amqp:precondition-failed";
    public const string ResourceLimitExceeded = "amqp:resource-limit-exceeded";
    public const string ResourceLocked = "amqp:resource-locked";
    public const string TransactionRollback = "amqp:transaction:rollback";
    public const string TransferLimitExceeded = "amqp:link:transfer-limit-exceeded";
    public const string UnauthorizedAccess = "amqp:unauthorized-access";
    public const string UnknownTransaction = "amqp:transaction:unknown-id";

    /// <summary>An error must fit the smallest frame that a client can ask for, 512 bytes.</summary>
    private const int MaxDescription = 360;

    public string Condition => condition;

    public static AmqpFault OutOfMemory() => new(
        ResourceLimitExceeded, "The broker's memory for AMQP is full. Close unused links and transactions, or retry.");

    public static AmqpFault Malformed(string description) => new(DecodeError, description);

    public static AmqpFault Of(RouteError error) => new(
        error.Code switch
        {
            ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed
                or ErrorCode.ClusterAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed
                => UnauthorizedAccess,
            ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId or ErrorCode.GroupIdNotFound => NotFound,
            ErrorCode.PolicyViolation or ErrorCode.KafkaStorageError or ErrorCode.ThrottlingQuotaExceeded
                => ResourceLimitExceeded,
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => MessageSizeExceeded,
            ErrorCode.InvalidRecord or ErrorCode.InvalidRequest or ErrorCode.InvalidTopicException
                or ErrorCode.InvalidGroupId or ErrorCode.InvalidConfig => InvalidField,
            ErrorCode.InconsistentTopicId => PreconditionFailed,
            ErrorCode.NonEmptyGroup or ErrorCode.GroupMaxSizeReached => ResourceLocked,
            ErrorCode.UnsupportedVersion => NotImplemented,
            _ => InternalError,
        },
        error.MayHaveSucceeded ? $"The outcome is unknown. {error.Message}" : error.Message);

    public static AmqpFault Of(ReplyException refusal) => new(
        refusal.Code switch
        {
            ReplyCode.AccessRefused or ReplyCode.NotAllowed => UnauthorizedAccess,
            ReplyCode.NotFound => NotFound,
            ReplyCode.ResourceLocked => ResourceLocked,
            ReplyCode.PreconditionFailed => PreconditionFailed,
            ReplyCode.NotImplemented => NotImplemented,
            _ => InternalError,
        },
        refusal.Message);

    /// <exception cref="AmqpFault">There is an error.</exception>
    public static void ThrowIf(RouteError? error)
    {
        if (error is not null)
            throw Of(error);
    }

    /// <summary>The message may quote the client, so it is shortened and reduced to printable ASCII.</summary>
    public static string Printable(string message) =>
        string.Concat(message.Take(MaxDescription).Select(c => c is >= ' ' and <= '~' ? c : '?'));

    public Error ToError() => new() { Condition = condition, Description = Printable(Message) };
}
