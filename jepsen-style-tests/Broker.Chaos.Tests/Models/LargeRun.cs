using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Tests.Models;

/// <summary>
/// Records a history of any length with the operations and proportions of a shipped workload, against a correct model
/// that makes one mistake near the end. Ten clients overlap, and each operation takes effect when it is invoked.
/// </summary>
internal sealed class LargeRun
{
    private const int Clients = 10;
    private const int MaxPollRecords = 500;

    private readonly Random _dice = new(1);
    private readonly StepClock _clock = new();
    private readonly Recorder _recorder;
    private readonly int _operations;
    private readonly int _operationsPerFault;
    private readonly Dictionary<int, Log> _logs = [];
    private readonly Dictionary<int, long> _committed = [];
    private readonly PriorityQueue<Register, long> _jobs = new();
    private readonly long?[] _registers = new long?[4];
    private readonly int[] _topics = [0, 2, 4, 6];
    private int _nextKey;
    private int _nextProcess = Clients;
    private long _nextValue;
    private int _completed;
    private bool _isPlanted;

    private LargeRun(int operations, int operationsPerFault)
    {
        (_operations, _operationsPerFault) = (operations, operationsPerFault);
        _recorder = new Recorder(_clock);
    }

    /// <param name="operations">At least so many are completed, each with two events.</param>
    public static History Record(string workload, int operations, int operationsPerFault = 10_000)
    {
        LargeRun run = new(operations, operationsPerFault);
        (int Keys, Func<Client, Call> Next) shape = workload switch
        {
            "queue" => (6, run.Queue),
            "txn" => (4, run.Txn),
            "group" => (6, run.Group),
            "bank" => (7, run.Bank),
            "share" => (3, run.Share),
            "register" => (0, run.Registers),
            "topics" => (8, run.Topics),
            _ => throw new ArgumentException($"There is no model of the workload '{workload}'."),
        };
        run.Play(workload, run.NewKeys(shape.Keys), shape.Next);
        return run._recorder.ToHistory();
    }

    private void Play(string workload, Keys keys, Func<Client, Call> next)
    {
        if (workload == "bank")
            Note(Functions.Accounts, new Keys([3, 4, 5, 6]));
        if (workload == "share")
            Note(Jobs.Queue, keys);

        Client[] clients = [.. Enumerable.Range(0, Clients).Select(number => new Client(number))];
        while (!IsOver || _jobs.Count > 0 || Array.Exists(clients, each => each.IsBusy))
        {
            Client client = clients[_dice.Next(Clients)];
            if (client.Pending is not null)
                Complete(client);
            else if (!IsOver || client.Job is not null || (_jobs.Count > 0 && IsWorker(client)))
                Invoke(client, next(client));
        }

        foreach (int key in _logs.Keys)
            ReadBack(key);
        if (workload == "topics")
            Do(new Client(_nextProcess++), new(Functions.List, new Keys([]), new Keys([0, .. _logs.Keys])));
    }

    private bool IsOver => _completed >= _operations;

    private static bool IsWorker(Client client) => client.Number < 7;

    private bool Plant() => !_isPlanted && _completed > _operations / 10 * 9 && (_isPlanted = true);

    private bool Chance(double share) => _dice.NextDouble() < share;

    private Call Queue(Client client) =>
        client.Positions.Count == 0 || Chance(0.01) ? Assign(client, SomeKeys())
        : Chance(0.5) ? Write(_dice.Next(_logs.Count), isLost: Plant())
        : Read(client);

    private Call Txn(Client client)
    {
        if (client.Positions.Count == 0 || Chance(0.02))
            return Assign(client, SomeKeys());

        bool commits = !Chance(0.1);
        Dictionary<int, int> positions = commits ? client.Positions : new(client.Positions);
        Step[] wanted = new Step[_dice.Next(1, 5)];
        for (int at = 0; at < wanted.Length; at++)
            wanted[at] = Chance(0.35) ? Poll.Empty : new Send(_dice.Next(_logs.Count), _nextValue++);

        // Polls come first, because a transaction does not see its own records.
        Step[] done = Array.ConvertAll(wanted, step => step is Poll ? Fetch(positions) : step);
        Commit(done, isVisible: commits || (done is [Send] && Plant()));
        return new(Functions.Txn, new Steps([.. wanted]), new Steps([.. done]), commits);
    }

    private Call Group(Client client)
    {
        const int members = 4;
        if (client.Number >= members)
            return Write(_dice.Next(_logs.Count));
        if (client.Positions.Count == 0)
            return Subscribe(client, _logs.Keys.Where(key => key % members == client.Number));
        if (Chance(0.05))
        {
            var fetched = _committed.ToImmutableSortedDictionary();
            Offsets result = new(Plant() ? fetched.SetItem(0, 0) : fetched);
            return new(Functions.Committed, new Keys([.. _logs.Keys]), result);
        }

        if (!Chance(0.3))
            return Read(client);

        Offsets offsets = new(client.Positions.ToImmutableSortedDictionary(each => each.Key, each => (long)each.Value));
        foreach ((int key, long offset) in offsets.ByKey)
            _committed[key] = offset;
        return new(Functions.Commit, offsets, offsets);
    }

    private Call Bank(Client client)
    {
        const int requestKeys = 3;
        bool isClerk = client.Number < requestKeys;
        if (client.Positions.Count == 0)
            return isClerk ? Subscribe(client, [client.Number]) : Assign(client, [3, 4, 5, 6]);
        if (!isClerk)
            return Chance(0.5) ? Write(_dice.Next(requestKeys)) : Read(client);

        bool commits = !Chance(0.05);
        Poll requests = Fetch(commits ? client.Positions : new(client.Positions));
        Step[] done = [requests, .. requests.ByKey.Values.SelectMany(all => all).SelectMany(_ => Transfer())];
        Commit(done, commits);
        return new(Functions.Txn, new Steps([Poll.Empty]), new Steps([.. done]), commits);

        Send[] Transfer() => [Change(-7), Change(commits && Plant() ? 8 : 7)];

        Send Change(int amount) => new(requestKeys + _dice.Next(4), new LedgerEntry(_nextValue++, amount).ToValue());
    }

    private Call Share(Client client)
    {
        if (!IsWorker(client))
        {
            Register sent = new(_dice.Next(_logs.Count), _nextValue);
            TimeSpan delay = Jobs.DelayOf(_nextValue).GetValueOrDefault();
            if (!Plant())
                _jobs.Enqueue(sent, _clock.GetTimestamp() + delay.Ticks);
            return Write(sent.Key, mayTimeOut: false);
        }

        if (client.Job is { } job)
        {
            client.Job = null;
            if (!Chance(0.2))
                return new(Jobs.Accept, job, job);
            _jobs.Enqueue(job, _clock.GetTimestamp());
            return new(Jobs.Release, job, job);
        }

        client.Job = _jobs.TryPeek(out _, out long due) && due <= _clock.GetTimestamp() ? _jobs.Dequeue() : null;
        return new(Jobs.Receive, Nothing.Value, client.Job ?? (OperationValue)Nothing.Value);
    }

    private Call Registers(Client client)
    {
        if (client.Number < _registers.Length && Chance(0.5))
        {
            Register written = new(client.Number, _registers[client.Number] = _nextValue++);
            return new(Functions.Write, written, written);
        }

        int key = _dice.Next(_registers.Length);
        return new(Functions.Read, new Register(key, null), new Register(key, Plant() ? null : _registers[key]));
    }

    // The mistake is in the final list, which has the first partition that was deleted.
    private Call Topics(Client client)
    {
        if (client.Number >= _topics.Length || !Chance(0.02))
            return Write(_topics[_dice.Next(_topics.Length)] + _dice.Next(2));

        Keys deleted = new([_topics[client.Number], _topics[client.Number] + 1]);
        foreach (int key in deleted.All)
        {
            ReadBack(key);
            _logs.Remove(key);
        }

        Do(client, new(Functions.Delete, deleted, deleted));
        Keys created = NewKeys(2);
        _topics[client.Number] = created.All[0];
        return new(Functions.Create, created, created);
    }

    private Keys NewKeys(int count)
    {
        Keys keys = new([.. Enumerable.Range(_nextKey, count)]);
        foreach (int key in keys.All)
            _logs.Add(key, new Log());
        _nextKey += count;
        return keys;
    }

    private int[] SomeKeys() => [.. _logs.Keys.Where(_ => Chance(0.6)).DefaultIfEmpty()];

    private Call Assign(Client client, int[] keys)
    {
        client.Positions =
            keys.ToDictionary(key => key, key => client.Positions.GetValueOrDefault(key, _logs[key].End));
        return new(Functions.Assign, new Keys([.. keys]), new Keys([.. keys]));
    }

    private static Call Subscribe(Client client, IEnumerable<int> keys)
    {
        client.Positions = keys.ToDictionary(key => key, _ => 0);
        Keys value = new([.. client.Positions.Keys]);
        return new(Functions.Subscribe, value, value);
    }

    private Call Write(int key, bool isLost = false, bool mayTimeOut = true)
    {
        Send send = new(key, _nextValue++);
        Steps wanted = new([send]);
        Steps done = new([Append(send, !isLost)]);
        return mayTimeOut && !isLost && Chance(0.001)
            ? new(Functions.Send, wanted, wanted, Succeeds: null)
            : new(Functions.Send, wanted, done);
    }

    private Call Read(Client client) =>
        new(Functions.Poll, new Steps([Poll.Empty]), new Steps([Fetch(client.Positions)]));

    private Send Append(Send send, bool isVisible)
    {
        Log log = _logs[send.Key];
        if (isVisible)
            log.Values[log.End] = send.Value;
        return send with { Offset = log.End++ };
    }

    /// <summary>Appends the sends among the steps, each with a gap for a transaction marker.</summary>
    private void Commit(Step[] steps, bool isVisible)
    {
        for (int at = 0; at < steps.Length; at++)
        {
            if (steps[at] is not Send send)
                continue;
            steps[at] = Append(send, isVisible);
            _logs[send.Key].End++;
        }
    }

    private Poll Fetch(Dictionary<int, int> positions)
    {
        var byKey = Poll.Empty.ByKey;
        List<PlacedValue> records = [];
        foreach ((int key, int from) in positions)
        {
            (Log log, int offset) = (_logs[key], from);
            for (records.Clear(); offset < log.End && records.Count < MaxPollRecords; offset++)
            {
                if (log.Values[offset] is >= 0 and var value)
                    records.Add(new PlacedValue(offset, value));
            }

            CollectionsMarshal.GetValueRefOrNullRef(positions, key) = offset;
            byKey = records.Count == 0 ? byKey : byKey.Add(key, [.. records]);
        }

        return new Poll(byKey);
    }

    private void ReadBack(int key)
    {
        Client reader = new(_nextProcess++) { Positions = { [key] = 0 } };
        Keys keys = new([key], FromBeginning: true);
        Do(reader, new(Functions.Assign, keys, keys));
        while (reader.Positions[key] < _logs[key].End)
            Do(reader, Read(reader));
    }

    private void Do(Client client, Call call)
    {
        Invoke(client, call);
        Complete(client);
    }

    private void Invoke(Client client, Call call)
    {
        _recorder.Record(client.Process, OperationType.Invoke, call.Function, call.Wanted);
        _clock.Advance(_dice.Next(5000));
        client.Pending = call;
    }

    private void Complete(Client client)
    {
        Call call = client.Pending!;
        (OperationType type, string? error) = call.Succeeds switch
        {
            true => (OperationType.Ok, (string?)null),
            false => (OperationType.Fail, "aborted on purpose"),
            null => (OperationType.Info, "the request timed out"),
        };
        _recorder.Record(client.Process, type, call.Function, call.Result, error);
        _clock.Advance(_dice.Next(5000));
        client.Pending = null;
        if (type == OperationType.Info)
            (client.Process, client.Positions) = (_nextProcess++, []);
        if (++_completed % (_operationsPerFault / 2) == 0)
            Note($"{(_completed % _operationsPerFault == 0 ? Functions.Stop : Functions.Start)}kill", new Told("1"));
    }

    private void Note(string function, OperationValue value) =>
        _recorder.Record(Operation.Nemesis, OperationType.Info, function, value);

    /// <param name="Succeeds">Null if the client does not learn the outcome.</param>
    private sealed record Call(string Function, OperationValue Wanted, OperationValue Result, bool? Succeeds = true);

    private sealed class Client(int number)
    {
        public int Number { get; } = number;

        public int Process { get; set; } = number;

        public Dictionary<int, int> Positions { get; set; } = [];

        public Register? Job { get; set; }

        public Call? Pending { get; set; }

        public bool IsBusy => Pending is not null || Job is not null;
    }

    private sealed class Log
    {
        public PackedLongs Values { get; } = new();

        public int End { get; set; }
    }

    private sealed class StepClock : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _ticks;

        public void Advance(long ticks) => _ticks += ticks;
    }
}
