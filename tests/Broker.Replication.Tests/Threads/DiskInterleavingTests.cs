using Broker.Interleaving;
using Broker.Model;
using Broker.Storage;
using Xunit;

namespace Broker.Replication.Tests.Threads;

/// <summary>Each scenario must pass, and must fail with a planted race.</summary>
public sealed class DiskInterleavingTests
{
    [Fact]
    public void A_bulk_round_ends_once_after_every_log_is_written_once_and_flushed() =>
        Check(new NonAtomicUpdate("BulkWriters.Run"), run => run.Start(() =>
        {
            int[] writes = new int[run.Random.Next(7)];
            bool[] isDirty = new bool[3];
            int finished = 0;
            BulkWriters? writers = null;
            writers = new BulkWriters(
                3, writer => run.Start(() => writers!.Run(writer)), Write, writer => isDirty[writer] = false, Finish);

            writers.Start(writes.Length);
            run.WaitUntilIdle();

            Assert.Equal(1, finished);

            void Write(int writer, int item)
            {
                isDirty[writer] = true;
                Interlocked.Increment(ref writes[item]);
            }

            void Finish()
            {
                Assert.All(writes, count => Assert.Equal(1, count));
                Assert.DoesNotContain(true, isDirty);
                Interlocked.Increment(ref finished);
            }
        }));

    [Fact]
    public void A_sweep_assigns_each_log_to_one_compaction_lane() =>
        Check(new IgnoredCheck("CompactionSchedule.TryAssign", "_isChoosing", false), async run =>
        {
            var schedule = new CompactionSchedule(ReplicaHostOptions.Default, run.Time);
            int[] passes = new int[4];
            run.Time.Advance(ReplicaHostOptions.Default.CompactionInterval);

            await run.Together(Compact, Compact, Compact);

            Assert.All(passes, count => Assert.Equal(1, count));

            void Compact()
            {
                while (schedule.TryAssign(2, isDiskFull: false, () => false, Choose, out _) is { } id)
                {
                    Interlocked.Increment(ref passes[id.Index]);
                    schedule.Release(id, hasFailed: false);
                }
            }

            PartitionId? Choose(IReadOnlySet<PartitionId> skipped) =>
                skipped.Count is var next && next < passes.Length ? new PartitionId(default, next) : null;
        });

    [Fact]
    public void An_update_of_the_backlog_does_not_restore_the_age_of_a_compacted_log() =>
        Check(new MissingLock("CompactionBacklog.Compacted"), async run =>
        {
            var backlog = new CompactionBacklog(run.Time);
            (PartitionId Id, CompactionNeed Need)[] due = [(new(default, 1), new(new(10), 0, 100, 1))];
            backlog.Update(due);
            run.Time.Advance(TimeSpan.FromHours(1));

            await run.Together(() => backlog.Update(due), () => backlog.Compacted(due[0].Id, new(10)));

            Assert.Equal(TimeSpan.Zero, backlog.Age);
        });

    private static void Check(PlantedRace race, Func<Run, Task> scenario)
    {
        Interleavings.Explore(scenario);
        Assert.Throws<InterleavingException>(() => Interleavings.Explore(scenario, seeds: 3000, race));
    }
}
