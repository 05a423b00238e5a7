using Broker.Chaos.Programs;
using Broker.Chaos.Programs.Traffic;
using Broker.Chaos.Reports;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Chaos.Tests.Programs;

public sealed class ProgramChecksTests
{
    private static readonly FaultWindow[] Faults =
    [
        new("rejected-write", "", "", 10, 15, default), new("rebalance", "", "", 20, 25, default),
        new("dependency-outage", "", "", 31, 35, default),
    ];

    [Theory]
    [InlineData(1)]
    [InlineData(1, 1, 9)]
    [InlineData(1, 16, 19)]
    [InlineData(0, 9, 11)]
    [InlineData(0, 9, 30)]
    public void A_program_is_untested_unless_its_requests_overlap_a_fault(int findings, params int[] requests)
    {
        RunCheck check = ChecksOf(isService: false, requests).Untested;

        Assert.Equal((findings, true), (check.Count, check.IsError));
    }

    [Fact]
    public void A_service_that_moved_no_record_is_untested()
    {
        ProgramTraffic traffic = new(_ => Task.FromResult(1), () => 12);
        traffic.NoteRequest();

        RunCheck check = new ProgramChecks(new(["app"]), traffic, Faults) { WasStopped = true }.Untested;

        Assert.Contains("neither received nor wrote", Assert.Single(check.Details), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task A_working_program_without_input_is_unchecked_if_the_run_stopped_it(bool wasStopped, int findings)
    {
        ProgramTraffic traffic = new(_ => Task.FromResult(1), () => 12);
        traffic.NoteRequest();
        await traffic.PassAsync(
            new KafkaExchange(1, default, new ProduceRequest()), TestContext.Current.CancellationToken);

        RunCheck check = new ProgramChecks(new(["app"]), traffic, Faults) { WasStopped = wasStopped }.Untested;

        Assert.Equal(findings, check.Details.Count(line => line.Contains("neither its exit code nor its records")));
    }

    [Theory]
    [InlineData(true, 32, "program-gave-up", false)]
    [InlineData(true, 12, "program-gave-up", false)]
    [InlineData(true, 17, "program-exited", true)]
    [InlineData(true, 22, "program-exited", true)]
    [InlineData(false, 12, "program-exited", true)]
    public void Only_a_service_that_cannot_write_may_exit(bool isService, int time, string finding, bool fails)
    {
        RunCheck check = Assert.Single(
            ChecksOf(isService, []).OfExits([new ProgramExit(1, 3, time, "")], new()), each => each.Count > 0);

        Assert.Equal((finding, fails), (check.Name, check.Allowed is null));
    }

    [Theory]
    [InlineData("first", 60_000, 0, false)]
    [InlineData("second", 10_000, 1, false)]
    [InlineData("second", 60_000, 1, true)]
    public void A_restart_with_a_new_transactional_id_fails_if_its_readers_would_stall(
        string restartedAs, int timeout, int findings, bool fails)
    {
        ProgramTraffic traffic = new(_ => Task.FromResult(1), () => 0);
        Initialize("first");
        traffic.Sessions.Observe(new(1, default, new ProduceRequest { TransactionalId = "first" }));
        Assert.Equal(["first"], traffic.Sessions.TakeOpenTransactions(1));
        Initialize(restartedAs);

        RunCheck check = new ProgramChecks(new(["app"]), traffic, Faults).Abandoned;

        Assert.Equal((findings, fails), (check.Count, check.Allowed is null));

        void Initialize(string id) => traffic.Sessions.Observe(
            new(1, default, new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = timeout }));
    }

    private static ProgramChecks ChecksOf(bool isService, int[] requests)
    {
        long now = 0;
        ProgramTraffic traffic = new(_ => Task.FromResult(1), () => now);
        foreach (int time in requests)
        {
            now = time;
            traffic.NoteRequest();
        }

        return new(new(["app"]) { Pipeline = isService ? new("a", "b", new("value", null)) : null }, traffic, Faults);
    }
}
