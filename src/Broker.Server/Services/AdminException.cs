using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Exchanges.Services;

namespace Broker.Server.Services;

/// <summary>Ends an admin operation with an error for its caller.</summary>
/// <param name="message">The cause and the remedy. Null uses the code's standard text.</param>
internal sealed class AdminException(ErrorCode code, string? message, ErrorCause? cause = null)
    : Exception(message ?? ErrorText.MessageFor(code))
{
    public ErrorCode Code => code;

    public ErrorCause? Cause => cause;

    /// <summary>The code that an AMQP 0-9-1 client would get, for an operation on exchanges.</summary>
    public ReplyCode? Reply { get; init; }

    public static AdminException Of(Refusal refusal) =>
        new(RefusalCode.Of(refusal.Reason), refusal.Message, refusal.ToCause());

    /// <param name="subject">Precedes the message, for errors whose text does not name the resource.</param>
    public static void ThrowIfFailed(string subject, ErrorCode code, string? message = null, ErrorCause? cause = null)
    {
        if (code != ErrorCode.None)
            throw new AdminException(code, $"{subject}: {message ?? ErrorText.MessageFor(code)}", cause);
    }

    public static void ThrowIfFailed(ErrorCode code, string? message = null) => ThrowIfFailed((code, message));

    /// <param name="result">Such as a denial of the authorizer. Null is a success.</param>
    public static void ThrowIfFailed(ChangeResult? result)
    {
        if (result is { Code: not ErrorCode.None } error)
            throw new AdminException(error.Code, error.Message, error.Cause);
    }
}
