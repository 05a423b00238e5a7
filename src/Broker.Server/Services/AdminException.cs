using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Exchanges.Services;

namespace Broker.Server.Services;

/// <summary>Ends an admin operation with an error for its caller.</summary>
/// <param name="message">The cause and the remedy. Null uses the code's standard text.</param>
internal sealed class AdminException(ErrorCode code, string? message) : Exception(message ?? ErrorText.MessageFor(code))
{
    public ErrorCode Code => code;

    /// <summary>The code that an AMQP 0-9-1 client would get, for an operation on exchanges.</summary>
    public ReplyCode? Reply { get; init; }

    /// <summary>Whether a protection has refused the operation, which no force option overrides.</summary>
    public bool IsProtection => code == ErrorCode.PolicyViolation && ProtectedNames.IsRefusal(Message);

    /// <param name="subject">Precedes the message, for errors whose text does not name the resource.</param>
    public static void ThrowIfFailed(string subject, ErrorCode code, string? message = null)
    {
        if (code != ErrorCode.None)
            throw new AdminException(code, $"{subject}: {message ?? ErrorText.MessageFor(code)}");
    }

    public static void ThrowIfFailed(ErrorCode code, string? message = null)
    {
        if (code != ErrorCode.None)
            throw new AdminException(code, message);
    }

    /// <param name="result">Such as a denial of the authorizer. Null is a success.</param>
    public static void ThrowIfFailed((ErrorCode Code, string? Message)? result) =>
        ThrowIfFailed(result?.Code ?? ErrorCode.None, result?.Message);
}
