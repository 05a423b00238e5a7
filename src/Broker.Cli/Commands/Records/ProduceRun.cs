using System.Threading.Channels;
using Broker.Cli.Input;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Input;

namespace Broker.Cli.Commands.Records;

/// <summary>
/// Sends an input's records. At the first error or an interruption it stops reading and waits for the records in
/// flight, so that it can state exactly how many were written.
/// </summary>
internal sealed class ProduceRun(Producer producer, RecordInput input, Action<RecordPosition> onAcknowledged)
{
    private readonly Channel<(InputPosition, Task<RecordPosition>)> _inFlight =
        Channel.CreateBounded<(InputPosition, Task<RecordPosition>)>(10_000);

    private (InputPosition Position, Exception Cause, long Before)? _firstError;

    /// <summary>How long to wait for the records in flight after an interruption.</summary>
    public TimeSpan InterruptTimeout { get; init; } = TimeSpan.FromSeconds(2);

    public long Acknowledged { get; private set; }

    /// <summary>Whether it is known of every record that was sent whether it was written.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The first error with its input position, and how many records were written; null if none.</summary>
    public string? Error
    {
        get
        {
            if (_firstError is not var (at, cause, before))
                return null;

            string later = Acknowledged > before ? $", {Acknowledged - before} of them from later lines" : "";
            string described = cause is InputException ? cause.Message : $"{at}: {Describe(cause).TrimEnd('.')}";
            return $"{described}. {CountText.Of(Acknowledged, "record was", "records were")} written{later}.";
        }
    }

    /// <exception cref="UsageException">The input is invalid.</exception>
    /// <exception cref="IOException">A record could not be read or written.</exception>
    public async Task RunAsync(CancellationToken token)
    {
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(token);
        using CancellationTokenSource waiting = new();
        using CancellationTokenRegistration interruption = token.Register(() => waiting.CancelAfter(InterruptTimeout));
        bool isInDoubt = false;
        Task sending = SendAsync(reading.Token, token, waiting.Token);
        await foreach ((InputPosition at, Task<RecordPosition> result) in _inFlight.Reader.ReadAllAsync(waiting.Token))
        {
            try
            {
                onAcknowledged(await result.WaitAsync(waiting.Token));
                Acknowledged++;
            }
            catch (Exception failure) when (!waiting.IsCancellationRequested)
            {
                isInDoubt |= failure is RequestException { MayHaveBeenWritten: true };
                _firstError ??= (at, failure, Acknowledged);
                await reading.CancelAsync();
            }
        }

        await sending;
        IsComplete = !isInDoubt;
        token.ThrowIfCancellationRequested();
        if (_firstError?.Cause is { } cause && Error is { } error)
        {
            throw cause is FormatException or ArgumentException or InputException
                ? new UsageException(error)
                : new IOException(error, cause);
        }
    }

    // The runtime appends the SDK's parameter name and value, which mean nothing on the command line.
    private static string Describe(Exception cause)
    {
        string message = cause is ArgumentException ? cause.Message.Split(" (Parameter '")[0] : cause.Message;
        return cause is ArgumentOutOfRangeException { ParamName: "record", ActualValue: int partition }
            ? $"{message}, so partition {partition} does not exist. Add partitions, correct --partition, or ignore "
                + "the partitions in JSON input with --repartition"
            : message;
    }

    private async Task SendAsync(CancellationToken reading, CancellationToken token, CancellationToken waiting)
    {
        try
        {
            await foreach (ProducerRecord record in input.ReadAsync(reading))
            {
                reading.ThrowIfCancellationRequested();
                Task<RecordPosition> result = await producer.EnqueueAsync(record, token);
                await _inFlight.Writer.WriteAsync((input.Position, result), waiting);
            }
        }
        catch (Exception failure) when (!token.IsCancellationRequested)
        {
            await _inFlight.Writer.WriteAsync((input.Position, Task.FromException<RecordPosition>(failure)), waiting);
        }
        catch (Exception) when (!waiting.IsCancellationRequested)
        {
            // The interruption ends the input.
        }
        finally
        {
            _inFlight.Writer.Complete();
        }
    }
}
