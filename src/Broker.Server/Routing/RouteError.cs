using Broker.Model;
using Broker.Protocol;
using Broker.Server.Services;

namespace Broker.Server.Routing;

/// <summary>Why a routed call failed, after the retries that its timeout allowed.</summary>
/// <param name="Message">For the client.</param>
internal sealed record RouteError(ErrorCode Code, string Message)
{
    public static RouteError Stopping { get; } = new(ErrorCode.BrokerNotAvailable, "This broker is stopping.");

    public static RouteError CutOff { get; } = new(ErrorCode.BrokerNotAvailable, RefusalCode.CutOff);

    public static RouteError TooLong { get; } =
        new(ErrorCode.PolicyViolation, "The queue is at its length limit.") { Cause = new(RefusalReason.LengthLimit) };

    /// <summary>The outcome is unknown, so repeating a write may duplicate it.</summary>
    public bool MayHaveSucceeded { get; init; }

    public ErrorCause? Cause { get; init; }

    public bool IsLengthLimit => Cause?.Reason == RefusalReason.LengthLimit;

    public static implicit operator ChangeResult(RouteError? error) =>
        error is null ? default : new(error.Code, error.Message) { Cause = error.Cause };

    /// <summary>Null for a success.</summary>
    public static RouteError? Of(ChangeResult result, bool wasUncertain = false) => result.Code == ErrorCode.None
        ? null
        : new(result.Code, result.Text)
        {
            MayHaveSucceeded = wasUncertain || IsUncertain(result.Code),
            Cause = result.Cause,
        };

    public static bool IsUncertain(ErrorCode code) => code is ErrorCode.RequestTimedOut or ErrorCode.NetworkException
        or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.UnknownServerError;
}

/// <summary>A value, or else the error.</summary>
internal readonly record struct Routed<T>(T? Value, RouteError? Error)
    where T : class
{
    public static implicit operator Routed<T>(RouteError error) => new(null, error);

    /// <summary>For admin operations.</summary>
    public T OrThrow() => Value ?? throw new AdminException(Error);
}
