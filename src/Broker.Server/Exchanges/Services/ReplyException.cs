using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Services;

/// <summary>The reply codes of AMQP 0-9-1. Those from 311 to 406 close a channel, except 320.</summary>
internal enum ReplyCode : ushort
{
    ContentTooLarge = 311,
    ConnectionForced = 320,
    AccessRefused = 403,
    NotFound = 404,
    ResourceLocked = 405,
    PreconditionFailed = 406,
    FrameError = 501,
    SyntaxError = 502,
    CommandInvalid = 503,
    ChannelError = 504,
    UnexpectedFrame = 505,
    ResourceError = 506,
    NotAllowed = 530,
    NotImplemented = 540,

    /// <summary>Also a timeout or an outage, as in RabbitMQ, so that clients reconnect and try again.</summary>
    InternalError = 541,
}

/// <summary>A refusal with RabbitMQ's reply code and text.</summary>
/// <param name="text">Without the code's name, and of any length.</param>
internal sealed class ReplyException(ReplyCode code, string text) : Exception(text)
{
    public ReplyCode Code => code;

    /// <summary>The same error for an admin client.</summary>
    public ErrorCode KafkaCode { get; private init; } = code switch
    {
        ReplyCode.NotFound or ReplyCode.NotAllowed => ErrorCode.UnknownTopicOrPartition,
        ReplyCode.InternalError => ErrorCode.RequestTimedOut,
        _ => ErrorCode.InvalidRequest,
    };

    public ErrorCause? Cause { get; private init; }

    public ChangeResult Result => new(KafkaCode, Message) { Cause = Cause };

    /// <summary>Keeps the error's text and cause, unless others are given.</summary>
    public static ReplyException Of(ChangeResult error, string? message = null, ErrorCause? cause = null) =>
        new(CodeOf(error.Code), message ?? error.Text) { KafkaCode = error.Code, Cause = cause ?? error.Cause };

    public static ReplyException Of(Refusal refusal) => Of(refusal.Reason == RefusalReason.StaleBroker
        ? (ChangeResult)refusal with { Code = ErrorCode.RequestTimedOut }
        : (ChangeResult)refusal);

    /// <param name="problem">The text of a PRECONDITION_FAILED, or null.</param>
    public static void ThrowIfInvalid(string? problem)
    {
        if (problem is not null)
            throw new ReplyException(ReplyCode.PreconditionFailed, problem);
    }

    private static ReplyCode CodeOf(ErrorCode error) => error switch
    {
        ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed
            or ErrorCode.ClusterAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed =>
            ReplyCode.AccessRefused,
        ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId => ReplyCode.NotFound,
        ErrorCode.InvalidRequest or ErrorCode.InvalidConfig or ErrorCode.PolicyViolation or ErrorCode.NonEmptyGroup
            or ErrorCode.InvalidTopicException or ErrorCode.InvalidPartitions or ErrorCode.MessageTooLarge
            or ErrorCode.InvalidRecord => ReplyCode.PreconditionFailed,
        ErrorCode.UnsupportedVersion => ReplyCode.NotImplemented,
        _ => ReplyCode.InternalError,
    };
}
