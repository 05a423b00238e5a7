using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Reports;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traces;

public sealed class RecordTracerTests
{
    private readonly RecordTrail _trail;
    private long _now;

    public RecordTracerTests()
    {
        _trail = new(() => ++_now, maxRecords: 3);
        _trail.NoteInput("in");
    }

    [Theory]
    [InlineData(0, "Delivered Committed Exited", "also in a rebalance")]
    [InlineData(0, "Delivered WriteSent Committed", "also in a rebalance")]
    [InlineData(0, "Delivered Acknowledged Exited", "its confirmation first.")]
    [InlineData(0, "Delivered Acknowledged WriteSent WriteFailed", "its confirmation first.")]
    [InlineData(0, "DeliveredSettled Exited", "auto-ack")]
    [InlineData(0, "DeliveredSettled WriteUnconfirmed WriteFailed", "auto-ack")]
    [InlineData(0, "Delivered Exited Skipped", "earliest offset")]
    [InlineData(0, "Delivered WriteSent WriteFailed Committed", "result of every write")]
    [InlineData(0, "Delivered WriteUnconfirmed WriteFailed Acknowledged", "Request a confirmation")]
    [InlineData(0, "Delivered WriteSent Aborted Committed", "After an abort")]
    [InlineData(0, "Delivered Discarded", "release the message")]
    [InlineData(2, "Delivered WriteSent WriteStored Exited Delivered WriteSent WriteStored", "unique key")]
    [InlineData(2, "Delivered WriteSent WriteStored ResponseLost WriteSent WriteStored", "idempotent producer")]
    public void The_fix_follows_from_the_events(int copies, string steps, string fix) =>
        Assert.Contains(fix, Trace(Play(1, steps, copies)).Fix, StringComparison.Ordinal);

    [Theory]
    [InlineData(0, "")]
    [InlineData(0, "Delivered Committed")]
    [InlineData(0, "Delivered Committed Later Exited")]
    [InlineData(0, "Delivered CommitSent Exited")]
    [InlineData(0, "Delivered Exited Delivered Committed")]
    [InlineData(0, "Delivered WriteSent WriteStored Committed Exited")]
    [InlineData(2, "Delivered Committed")]
    [InlineData(2, "Delivered WriteSent WriteSent WriteStored WriteStored Committed")]
    public void No_cause_is_named_without_evidence(int copies, string steps) =>
        Assert.Null(Trace(Play(1, steps, copies)).Cause);

    [Theory]
    [InlineData("Sdk", false, "Delivered Committed Exited", "AutoStoreOffsets = false")]
    [InlineData("Sdk", true, "Delivered Committed Exited", "AcceptAsync")]
    [InlineData("Librdkafka", false, "Delivered Committed Exited", "enable.auto.offset.store=false")]
    [InlineData("Java", false, "Delivered Committed Exited", "commitSync")]
    [InlineData("Java", true, "Delivered Committed Exited", "at shutdown.$")]
    [InlineData("Unknown", false, "Delivered Committed Exited", "at shutdown.$")]
    [InlineData("Celery", false, "Delivered Acknowledged Exited", "task_acks_late")]
    [InlineData("Amqp091", false, "Delivered Acknowledged Exited", "basic.ack afterwards.$")]
    [InlineData("Sarama", false, "Delivered Exited Skipped", "OffsetOldest")]
    [InlineData("Sarama", false, "Delivered WriteSent WriteFailed Committed", "status 200")]
    public void The_fix_names_the_settings_of_the_client_at_fault(string reader, bool isShare, string steps, string fix)
    {
        _trail.Clients = new(Enum.Parse<ClientLibrary>(reader), ClientLibrary.Http, isShare);

        Assert.Matches(fix, Trace(Play(1, steps)).Fix);
    }

    [Fact]
    public void A_row_without_a_record_and_a_record_without_a_row_need_an_outbox()
    {
        _trail.Clients = new(ClientLibrary.Unknown, ClientLibrary.Sdk);
        Suspect published = Play(1, "WriteSent WriteStored Exited", copies: 1) with { IsProduced = true };

        RecordTrace unsaved = Trace(published with { IsUnsaved = true });
        RecordTrace unpublished = Trace(Play(2, "") with { IsProduced = true });

        Assert.Equal((Cause.NeverSaved.Text, "never saved"), (unsaved.Cause, unsaved.Steps[^1].Event));
        Assert.Equal(Cause.NeverPublished.Text, unpublished.Cause);
        Assert.All([unsaved.Fix, unpublished.Fix], fix => Assert.Matches("Use an outbox.*AddOutbox", fix));
    }

    [Fact]
    public void A_record_from_before_the_first_delivery_was_skipped_by_a_late_start()
    {
        Suspect skipped = Play(1, ""), dropped = Play(2, "Delivered Committed");

        Assert.Equal((Cause.LateStart.Text, null), (Trace(skipped).Cause, Trace(dropped).Cause));
    }

    [Fact]
    public void An_outbox_must_resend_an_unconfirmed_write() =>
        Assert.Equal(Cause.NotResent.Text, Trace(Play(1, "WriteSent Exited") with { IsProduced = true }).Cause);

    [Fact]
    public void Blocked_writes_explain_a_missing_output_but_not_a_missing_row()
    {
        Suspect lost = Play(1, "Delivered Later Committed");
        FaultWindow[] faults = [new("rejected-write", "the program", "", 0, _now, TimeSpan.Zero)];

        Assert.Equal(Cause.GivenUp.Text, RecordTracer.Of([lost], _trail, faults)!.Cause);
        Assert.Null(RecordTracer.Of([lost with { IsPolled = true }], _trail, faults)!.Cause);
    }

    [Fact]
    public void One_coincidence_does_not_explain_the_other_losses()
    {
        const string Filtered = "Delivered Committed Later";

        RecordTrace trace = Trace(Play(1, "Delivered Committed Exited"), Play(2, Filtered), Play(3, Filtered));

        Assert.Equal(("2", null), (trace.Id, trace.Cause));
    }

    [Fact]
    public void A_record_that_was_never_delivered_is_explained_only_by_a_later_reset()
    {
        Play(1, "Delivered");
        Suspect before = Play(2, "");
        _trail.NoteReset(1, "in", "in-0 offset 9");
        Suspect after = Play(3, "");
        _trail.NoteReset(1, "settings", "settings-0 offset 2");

        Assert.Equal(Cause.Reset.Text, Trace(before).Cause);
        Assert.Null(Trace(after).Cause);
    }

    [Fact]
    public void A_kill_is_shown_when_it_strikes()
    {
        Suspect lost = Play(1, "Delivered CommitSent Committed Later Exited");
        FaultWindow fault = new("crash-after-commit", "the program", "instance 1", 0, _now, TimeSpan.Zero);

        RecordTrace trace = RecordTracer.Of([lost], _trail, [fault])!;

        Assert.Equal("sent,delivered,committed,fault,never written", string.Join(',', trace.Steps.Select(Name)));

        static string Name(TraceStep step) => step.Event;
    }

    [Fact]
    public void The_trail_is_bounded_and_does_not_take_a_forgotten_record_for_a_skipped_one()
    {
        string retries = string.Concat(Enumerable.Repeat("WriteSent WriteFailed ", 100));
        Suspect[] lost = [.. Enumerable.Range(1, 4).Select(id => Play(id, $"Delivered {retries}Committed {retries}"))];
        _trail.NoteReset(1, "in", "in-0 offset 9");

        Assert.Null(Trace(lost[0]).Cause);
        Assert.Equal(("2", Cause.EarlyCommit.Text), (Trace(lost).Id, Trace(lost).Cause));
        Assert.Equal(RecordTrail.MaxEvents + 2, Trace(lost).Steps.Count);
    }

    private RecordTrace Trace(params Suspect[] suspects) => RecordTracer.Of(suspects, _trail, [])!;

    private Suspect Play(long id, string steps, int copies = 0)
    {
        Suspect record = new(id, copies == 0 ? "record-lost" : "record-duplicated", ++_now, copies);
        foreach (string step in steps.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (step == "Later")
                _now += RecordTracer.ExitWindow;
            else if (step == "Exited")
                _trail.NoteExit(1);
            else
                _trail.Note(1, [new(id, Enum.Parse<RecordStep>(step))], each => each);
        }

        return record;
    }
}
