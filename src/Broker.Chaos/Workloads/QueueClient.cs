using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Workloads;

/// <summary>
/// A client that sends, and polls keys of its own. Its producer and its consumer are made anew when an outcome is not
/// known.
/// </summary>
internal sealed class QueueClient(Stage stage, ValueCounter values, KnownOffsets known) : IAsyncDisposable
{
    private readonly ClientProcess _process = stage.NewProcess();
    private readonly KeyReader _reader = new(stage, known);
    private IRecordWriter? _writer;

    public Func<long, IEnumerable<KeyValuePair<string, byte[]?>>> HeadersOf { get; init; } = _ => [];

    public bool IsAssigned => _reader.IsAssigned;

    /// <inheritdoc cref="KeyReader.AssignAsync"/>
    public Task AssignAsync(ImmutableArray<int> keys, bool fromBeginning = false) => DoAsync(
        Functions.Assign,
        new Keys(keys, fromBeginning),
        async () => await _reader.AssignAsync(keys, fromBeginning));

    public Task<OperationType> SendAsync(int key) => SendAsync(key, values.Next());

    public Task<OperationType> SendAsync(int key, long value) => DoAsync(
        Functions.Send,
        new Steps([new Send(key, value)]),
        async () =>
        {
            _writer ??= await stage.Library.CreateWriterAsync();
            return new Steps([await WriteAsync(new(key, value))]);
        });

    /// <summary>Sends several values in one operation, without waiting in between.</summary>
    public Task<OperationType> SendBurstAsync(int key, int count)
    {
        Send[] sends = [.. Enumerable.Range(0, count).Select(_ => new Send(key, values.Next()))];
        return DoAsync(Functions.Send, new Steps([.. sends]), async () =>
        {
            _writer ??= await stage.Library.CreateUnbatchedWriterAsync();
            try
            {
                return new Steps([.. await Task.WhenAll(sends.Select(WriteAsync))]);
            }
            catch (RefusedException refused)
            {
                // The other values may have been written.
                throw new InDoubtException(refused.Message, refused);
            }
        });
    }

    public Task PollAsync() => DoAsync(
        Functions.Poll, new Steps([Poll.Empty]), async () => new Steps([await _reader.PollAsync()]));

    /// <summary>Behind the last record that it has read; 0 if there is none.</summary>
    public long NextOf(int key) => _reader.Positions.GetValueOrDefault(key);

    public async ValueTask DisposeAsync()
    {
        await _reader.DisposeAsync();
        if (_writer is not null)
        {
            await _writer.DisposeAsync();
            _writer = null;
        }
    }

    private async Task<Send> WriteAsync(Send send)
    {
        long? offset = await _writer!.SendAsync(stage.Keys[send.Key], send.Value, [.. HeadersOf(send.Value)]);
        if (offset is { } at)
            known.Note(send.Key, at);
        return send with { Offset = offset };
    }

    private async Task<OperationType> DoAsync(
        string function, OperationValue wanted, Func<Task<OperationValue>> act)
    {
        OperationType outcome = await _process.DoAsync(function, wanted, act);
        if (outcome == OperationType.Info)
        {
            await _reader.LeaveAtAsync(ImmutableDictionary<int, long>.Empty);
            await DisposeAsync();
        }

        return outcome;
    }
}
