using Broker.Model;
using Broker.Protocol;
using Broker.Server.Exchanges.Services;

namespace Broker.Server.Services;

/// <summary>Ends an admin operation or a consumer with an error for its caller.</summary>
/// <param name="message">The cause and the remedy. Null keeps the error's text.</param>
/// <param name="cause">Null keeps the error's cause.</param>
internal sealed class AdminException(ChangeResult error, string? message = null, ErrorCause? cause = null)
    : Exception(message ?? error.Text)
{
    public ErrorCode Code => error.Code;

    public ErrorCause? Cause => cause ?? error.Cause;

    public ChangeResult Result => new(Code, Message) { Cause = Cause };

    /// <summary>The code that an AMQP 0-9-1 client would get, for an operation on exchanges.</summary>
    public ReplyCode? Reply { get; init; }

    public static AdminException Invalid(string message) => new(ErrorCode.InvalidRequest, message);

    /// <param name="subject">Precedes the message, for errors whose text does not name the resource.</param>
    public static void ThrowIfFailed(string subject, ChangeResult result, string? message = null)
    {
        if (result.Code != ErrorCode.None)
            throw new AdminException(result, $"{subject}: {message ?? result.Text}");
    }

    /// <param name="result">Such as a denial of the authorizer. Null is a success.</param>
    public static void ThrowIfFailed(ChangeResult? result, string? message = null)
    {
        if (result is { Code: not ErrorCode.None } error)
            throw new AdminException(error, message);
    }
}
