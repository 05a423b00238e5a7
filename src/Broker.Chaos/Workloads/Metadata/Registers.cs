using System.Collections.Concurrent;
using Broker.Chaos.Histories;
using Broker.Client;

namespace Broker.Chaos.Workloads.Metadata;

/// <summary>
/// The metadata as registers: each is one config of one topic, which clients set, and look at through any broker. What
/// is read has to be what was written last.
/// </summary>
/// <remarks>
/// A register has one writer, who gives it up for a new one when he does not know the outcome of a write: what is
/// still tried then may take effect twice, and undo what was written in between, as docs/design/data-safety.md says.
/// </remarks>
internal sealed class Registers : IWorkload
{
    private const int Writers = 4;

    private readonly ValueCounter _values = new();

    /// <summary>Of each writer the register that it writes; none where it has to make one first.</summary>
    private readonly ConcurrentDictionary<int, int> _written = new();
    private int _lastNumber;

    public string Name => "register";

    public async Task PrepareAsync(Stage stage, CancellationToken token)
    {
        for (int writer = 0; writer < Writers; writer++)
        {
            await MakeAsync(stage, writer, token);
        }
    }

    public async Task PlayAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using RegisterClient playing = new(stage);
        await stage.TakeTurnsAsync(
            () => client < Writers && dice.Next(2) == 0
                ? WriteAsync(stage, playing, client)
                : playing.ReadAsync(dice.Next(stage.Keys.Count)),
            until);
    }

    public async Task ReadBackAsync(Stage stage, CancellationToken token)
    {
        await using RegisterClient reading = new(stage);
        foreach (int register in stage.Keys.All)
        {
            await stage.InsistAsync(() => reading.ReadAsync(register), token);
        }
    }

    private async Task WriteAsync(Stage stage, RegisterClient playing, int writer)
    {
        if (!_written.TryGetValue(writer, out int register))
        {
            await TryMakeAsync(stage, writer);
        }
        else if (await playing.WriteAsync(register, _values.Next()) != OperationType.Ok)
        {
            _written.TryRemove(writer, out _);
        }
    }

    private async Task TryMakeAsync(Stage stage, int writer)
    {
        try
        {
            await MakeAsync(stage, writer, CancellationToken.None);
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            // The next turn tries another name: this one may be taken now.
        }
    }

    private async Task MakeAsync(Stage stage, int writer, CancellationToken token)
    {
        string topic = $"register-{Interlocked.Increment(ref _lastNumber)}";
        _written[writer] = (await stage.CreateTopicAsync(topic, partitions: 1, token)).Single();
    }
}
