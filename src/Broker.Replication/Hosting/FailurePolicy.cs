using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>Decides whether an exception in one replica ends that replica or the broker.</summary>
/// <param name="Isolated">See <see cref="ReplicaHostEnvironment.ReplicaFailed"/>.</param>
internal sealed record FailurePolicy(Action<PartitionId, Exception>? Isolated, Action<Exception> Fatal)
{
    public bool CanIsolate(Exception failure) => Isolated is not null && !AffectsBroker(failure);

    private static bool AffectsBroker(Exception? failure) => failure switch
    {
        null => false,
        FlushFailedException or OutOfMemoryException => true,
        AggregateException several => several.InnerExceptions.Any(AffectsBroker),
        _ => AffectsBroker(failure.InnerException),
    };
}
