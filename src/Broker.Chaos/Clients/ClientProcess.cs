using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Protocol;

namespace Broker.Chaos.Clients;

/// <summary>
/// One client as the history sees it: every operation is written down when it begins and when it ends, one at a time.
/// After an outcome that is not known it goes on under a new number, and its owner has to make new connections.
/// </summary>
internal sealed class ClientProcess(IRecorder recorder, ProcessNumbers numbers)
{
    public int Number { get; private set; } = numbers.Next();

    /// <summary>Records what is wanted, has it done, and records what came of it.</summary>
    /// <param name="function">One of <see cref="Functions"/>.</param>
    /// <param name="wanted">The invocation's value; also the completion's where it was not done.</param>
    /// <param name="act">Does it, and says what came of it. Throws what clients throw.</param>
    /// <param name="partly">How far it came, for the completion where it was not done; as wanted if not given.</param>
    public async Task<OperationType> DoAsync(
        string function, OperationValue wanted, Func<Task<OperationValue>> act, Func<OperationValue>? partly = null)
    {
        recorder.Record(Number, OperationType.Invoke, function, wanted);
        try
        {
            OperationValue done = await act();
            recorder.Record(Number, OperationType.Ok, function, done);
            return OperationType.Ok;
        }
        catch (RefusedException refused)
        {
            Record(OperationType.Fail, refused);
            return OperationType.Fail;
        }
        catch (InDoubtException doubt)
        {
            Record(OperationType.Info, doubt);
            Number = numbers.Next();
            return OperationType.Info;
        }

        void Record(OperationType type, Exception failure) =>
            recorder.Record(Number, type, function, partly?.Invoke() ?? wanted, failure.Message, IsCorruption(failure));
    }

    private static bool IsCorruption(Exception? failure) => failure switch
    {
        null => false,
        InvalidDataException or RequestException { Code: ErrorCode.CorruptMessage } => true,
        _ => IsCorruption(failure.InnerException),
    };
}
