using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;
using FsCheck.Xunit;
using Xunit;

namespace Broker.Server.Tests.Queues;

/// <summary>Compares the state machine with a model that tracks each record separately.</summary>
public sealed class DeliveryModelProperties
{
    private const int LockMs = 40;
    private const int Limit = 4;
    private const int MaxLocks = 12;

    [Property(MaxTest = 500, EndSize = 300)]
    public void Every_step_matches_the_model_and_every_record_finishes(
        bool deadLetters, bool backsOff, (byte Kind, byte A, byte B)[] steps)
    {
        var model = new Model(deadLetters, backsOff ? 8 : 0);
        foreach ((byte kind, byte a, byte b) in steps)
        {
            model.Step(kind, a, b);
            model.Compare();
        }

        model.Drain();
    }

    private sealed record Entry(RecordStatus Status = default, int Deliveries = 0, long NotBefore = 0)
    {
        public string? Owner { get; init; }

        public long LockedUntil { get; init; }

        public (int Producer, Entry OnCommit, Entry OnAbort)? Hold { get; init; }

        public bool IsDeadLetter => Status is > RecordStatus.Finished and not RecordStatus.Held;
    }

    private sealed class Model
    {
        private static readonly Entry Finished = new(RecordStatus.Finished);

        private readonly List<DeliveryWindow?> _log = [];
        private readonly MachineBench _bench;
        private readonly int _backoff;
        private List<Entry> _records = [];
        private List<Entry> _committed = [];
        private int _logStart;

        public Model(bool deadLetters, int backoff)
        {
            var config = new QueueRules
            {
                LockDuration = TimeSpan.FromMilliseconds(LockMs),
                DeliveryCountLimit = Limit,
                MaxRecordLocks = MaxLocks,
                RetryBackoff = TimeSpan.FromMilliseconds(_backoff = backoff),
                MaxRetryBackoff = TimeSpan.FromMilliseconds(20),
                DeadLetterTopic = deadLetters ? "dead" : null,
            };
            _bench = new MachineBench(config) { WindowOf = offset => _log[(int)offset] };
        }

        private long Now => _bench.Now;

        private DeliveryMachine Machine => _bench.Machine;

        public void Step(int kind, int a, int b)
        {
            string member = $"m{a % 3}";
            Action step = (kind % 25) switch
            {
                < 3 => () => Append(1 + (a % 5), b),
                < 8 => () => Fetch(member, 1 + (b % 7)),
                < 13 => () => Acknowledge(member, a, b),
                < 15 => () => Advance(a % 30),
                15 => Commit,
                16 => FailOver,
                17 => () => Leave(member),
                18 => FinishDeadLetters,
                < 22 => () => Hold(member, a, b),
                < 24 => () => EndTransaction(a % 2, b % 2 == 0),
                _ => () => MoveLogStart(Math.Min(_log.Count, _logStart + (a % 4))),
            };
            step();
        }

        public void Compare()
        {
            ShareLedger ledger = Machine.Ledger;
            Assert.Equal(_records.TakeWhile(record => record == Finished).Count(), ledger.Start);
            Assert.Equal(_records.Count(record => record == Finished), ledger.Start + ledger.Finished);
            Assert.Equal(_records.Count(record => record.Owner is not null), Machine.InFlight);
            Assert.Equal(_records.Count(record => record.IsDeadLetter), Machine.DeadLetters.Length);
            for (int i = (int)ledger.Start; i < _records.Count; i++)
            {
                RecordState state = ledger.At(i).Value;
                (RecordStatus status, int deliveries, long notBefore) = _records[i];
                Assert.True((status, deliveries, notBefore) == (state.Status, state.Deliveries, state.NotBefore));
            }
        }

        public void Drain()
        {
            EndTransaction(0, isCommit: true);
            EndTransaction(1, isCommit: false);
            _bench.Advance(1_000);
            _bench.Advance(1_000);
            for (int i = 0; i <= _log.Count; i++)
                Assert.Equal(ErrorCode.None, _bench.Acknowledge(_bench.Fetch("last", 5), AcknowledgeType.Accept));
            Machine.FinishDeadLetters(0, _log.Count);
            Assert.Equal((_log.Count, 0, 0), (Machine.Ledger.Start, Machine.Ledger.Entries, Machine.Delayed));
        }

        private void Append(int count, int shape)
        {
            for (int i = 0; i < count; i++)
            {
                _log.Add((shape % 7) switch
                {
                    0 => null,
                    1 or 2 => new DeliveryWindow(Now + (shape * (i + 1) % 90), long.MaxValue),
                    3 => new DeliveryWindow(Now + (shape % 20), Now + (shape % 50)),
                    _ => DeliveryWindow.Always,
                });
                _records.Add(new Entry());
                _committed.Add(new Entry());
            }

            _bench.End = _log.Count;
        }

        private void Fetch(string member, int maxRecords)
        {
            List<(long, int)> expected = [];
            bool isThrottled = false;
            int limit = Math.Min(maxRecords, MaxLocks - _records.Count(record => record.Owner is not null));
            for (int i = 0; i < _log.Count && expected.Count < limit; i++)
            {
                Entry record = _records[i];
                if (record.Status != RecordStatus.Available || record.Owner is not null || record.NotBefore > Now)
                    continue;
                if (_log[i] is not { } window || window.ExpiresAt <= Now)
                {
                    _records[i] = _log[i] is null ? Finished : Abandon(RecordStatus.Expired, record.Deliveries);
                    continue;
                }

                if (record.Deliveries == Limit - 2 && !isThrottled)
                {
                    int alike = _records.Skip(i).TakeWhile(
                        next => next with { Owner = null, LockedUntil = record.LockedUntil } == record).Count();
                    limit = Math.Max(1, Math.Min(limit, Math.Max(alike, _bench.BatchRecords)) / 2);
                    isThrottled = true;
                }

                limit = record.Deliveries == Limit - 1 ? 1 : limit;
                if (window.DeliverAt > Now || expected.Count >= limit)
                    continue;
                expected.Add((i, record.Deliveries + 1));
                _records[i] = record with { Owner = member, LockedUntil = Now + LockMs };
            }

            Assert.Equal(expected, _bench.Fetch(member, maxRecords).Ranges.SelectMany(
                range => Enumerable.Sequence(range.First, range.Last, 1),
                (range, offset) => (offset, (int)range.DeliveryCount)));
        }

        private void Acknowledge(string member, int a, int b)
        {
            int[] held = [.. Enumerable.Range(0, _log.Count).Where(i => _records[i].Owner == member), a];
            (int first, int count, bool isUnread) = (held[b % held.Length], 1 + (a / 3 % 3), b % 7 == 6);
            AcknowledgeType type = b % 7 < 5 ? (AcknowledgeType)(b % 7) : AcknowledgeType.Release;
            int[] offsets = [.. Enumerable.Range(first, count).Where(i => i >= _logStart)];
            bool isValid = offsets.All(i => i < _log.Count && _records[i].Owner == member);

            var acknowledgement = new Acknowledgement(first, first + count - 1, type) { IsUnread = isUnread };
            Assert.Equal(isValid, Machine.Acknowledge(member, [acknowledgement]).Code == ErrorCode.None);
            foreach (int i in isValid ? offsets : [])
            {
                _records[i] = type switch
                {
                    AcknowledgeType.Release when isUnread => _records[i] with { Owner = null },
                    AcknowledgeType.Release => Release(_records[i], _backoff),
                    AcknowledgeType.Reject => Abandon(RecordStatus.Rejected, _records[i].Deliveries + 1),
                    AcknowledgeType.Renew => _records[i] with { LockedUntil = Now + LockMs },
                    _ => Finished,
                };
            }
        }

        private void Hold(string member, int a, int b)
        {
            int[] held = [.. Enumerable.Range(0, _log.Count).Where(i => _records[i].Owner == member), a];
            (int first, int count, int producer) = (held[b % held.Length], 1 + (a / 3 % 3), a / 9 % 2);
            var type = (AcknowledgeType)(b % 5);
            int[] offsets = [.. Enumerable.Range(first, count)];
            bool isValid = type is not (AcknowledgeType.Gap or AcknowledgeType.Renew)
                && offsets.All(i => i < _log.Count && _records[i].Owner == member);

            ErrorCode error = _bench.Hold(member, new ProducerId(producer), new(first, first + count - 1, type));
            Assert.Equal(isValid, error == ErrorCode.None);
            if (!isValid)
                return;
            foreach (int i in offsets)
            {
                Entry released = Release(_records[i], _backoff);
                Entry committed = type == AcknowledgeType.Accept ? Finished
                    : type == AcknowledgeType.Release ? released
                    : Abandon(RecordStatus.Rejected, _records[i].Deliveries + 1);
                _records[i] = new Entry(RecordStatus.Held) { Hold = (producer, committed, released) };
            }

            Commit();
        }

        private void EndTransaction(int producer, bool isCommit)
        {
            _bench.EndTransaction(new ProducerId(producer), isCommit);
            (_records, _committed) = (_records.ConvertAll(End), _committed.ConvertAll(End));

            Entry End(Entry record) => record.Hold is not { } hold || hold.Producer != producer ? record
                : isCommit ? hold.OnCommit
                : hold.OnAbort;
        }

        private void Advance(int milliseconds)
        {
            _bench.Advance(milliseconds);
            _records = _records.ConvertAll(
                record => record.Owner is not null && record.LockedUntil < Now ? Release(record, _backoff) : record);
        }

        private void Commit()
        {
            _bench.Commit();
            _committed = _records.ConvertAll(record => record with { Owner = null });
        }

        private void FailOver()
        {
            _bench.FailOver();
            _records = [.. _committed];
            MoveLogStart(_logStart);
        }

        private void Leave(string member)
        {
            Machine.ReleaseAll(member);
            _records = _records.ConvertAll(record => record.Owner == member ? Release(record, 0) : record);
        }

        private void FinishDeadLetters()
        {
            Machine.FinishDeadLetters(0, _log.Count);
            _records = _records.ConvertAll(record => record.IsDeadLetter ? Finished : record);
        }

        private void MoveLogStart(int start)
        {
            Assert.Equal(_records.Take(start).Count(record => record != Finished), Machine.MoveLogStart(start));
            (_logStart, _records) = (start, [.. _records.Select((record, i) => i < start ? Finished : record)]);
        }

        private Entry Release(Entry record, int backoff)
        {
            long notBefore = backoff == 0 ? 0 : Now + Math.Min(backoff << record.Deliveries, 20) + 1;
            return record.Deliveries + 1 == Limit
                ? Abandon(RecordStatus.Exhausted, Limit)
                : new Entry(RecordStatus.Available, record.Deliveries + 1, notBefore);
        }

        private Entry Abandon(RecordStatus reason, int deliveries) =>
            Machine.Config.DeadLetterTopic is null ? Finished : new Entry(reason, deliveries);
    }
}
