using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Workloads;

/// <summary>
/// Polls the keys that a client assigns to itself. What it goes on reading after another assignment it reads from where
/// it was.
/// </summary>
internal sealed class KeyReader(Stage stage, KnownOffsets known) : IAsyncDisposable
{
    private static readonly TimeSpan PollWait = TimeSpan.FromMilliseconds(100);

    private IRecordReader? _reader;

    public bool IsAssigned => _reader is not null;

    /// <summary>Of each key that it has read the offset behind the last record.</summary>
    public ImmutableDictionary<int, long> Positions { get; private set; } = ImmutableDictionary<int, long>.Empty;

    /// <summary>Keys that are new to it are read from their end on, or with all that is there.</summary>
    public async Task<Keys> AssignAsync(ImmutableArray<int> keys, bool fromBeginning)
    {
        long otherwise = fromBeginning ? Position.Beginning : Position.End;
        Dictionary<int, long> from = keys.ToDictionary(
            key => key, key => fromBeginning ? otherwise : Positions.GetValueOrDefault(key, otherwise));
        await DisposeAsync();
        _reader = await stage.Library.CreateReaderAsync(
            from.ToDictionary(each => stage.Keys[each.Key], each => each.Value));
        Positions = from.Where(each => each.Value >= 0).ToImmutableDictionary();
        return new Keys(keys, fromBeginning);
    }

    public async Task<Poll> PollAsync()
    {
        Poll read = Records.ToPoll(await _reader!.PollAsync(PollWait), stage.Keys);
        foreach ((int key, ImmutableArray<PlacedValue> records) in read.ByKey)
        {
            Positions = Positions.SetItem(key, records[^1].Offset + 1);
            known.Note(key, records.Max(record => record.Offset));
        }

        return read;
    }

    /// <summary>Nothing is assigned any more; the next assignment goes on from here.</summary>
    public ValueTask LeaveAtAsync(ImmutableDictionary<int, long> positions)
    {
        Positions = positions;
        return DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_reader is not null)
        {
            await _reader.DisposeAsync();
            _reader = null;
        }
    }
}
