using Broker.Client;
using Broker.Protocol;

namespace Broker.Workflows.Migration.Copying;

/// <summary>Why a partition is not being copied.</summary>
/// <param name="IsProblem">It needs the user's action. Otherwise it passes, as a leader change does.</param>
internal sealed record CopyObstacle(string Message, bool IsProblem)
{
    /// <summary>Null for an exception that is a bug or a cancellation.</summary>
    public static CopyObstacle? Of(Exception failure) => failure switch
    {
        // The next check finds the new end of the log, and the next listing the new owner.
        RequestException { Code: ErrorCode.OffsetOutOfRange or ErrorCode.InvalidProducerEpoch } =>
            new(failure.Message, IsProblem: false),
        RequestException { Code: ErrorCode.CorruptMessage } or InvalidDataException or ProtocolException
            or UsageException => new(failure.Message, IsProblem: true),
        RequestException => new(failure.Message, !CopyRequests.IsTransient(failure)),
        UnreachableException or IOException => new(failure.Message, IsProblem: false),
        _ => null,
    };
}
