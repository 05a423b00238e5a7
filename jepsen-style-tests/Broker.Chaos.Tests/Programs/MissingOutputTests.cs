using Broker.Chaos.Programs;
using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Programs.Traffic;
using Xunit;

namespace Broker.Chaos.Tests.Programs;

public sealed class MissingOutputTests
{
    private readonly ProgramTraffic _traffic = new(_ => Task.FromResult(1), () => 0);

    [Theory]
    [InlineData("", 0, "^The program must connect")]
    [InlineData("Delivered", 1, "^The program must process every partition")]
    [InlineData("Delivered", 0, """input, so.*'{"id":1}'.*--template.*--schema.*--id""")]
    [InlineData("Delivered WriteSent", 0, "and wrote to 'orders-dead', so.*--template")]
    [InlineData("Delivered Discarded", 0, "dead letters go to 'jobs-dead', so.*--template")]
    public async Task The_advice_follows_from_what_the_program_did(string steps, int results, string advice)
    {
        foreach (string step in steps.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            Exchange exchange = new Exchange(1).Mark(Enum.Parse<RecordStep>(step), 1);
            exchange.Targets.AddRange(step == "WriteSent" ? ["orders-dead"] : []);
            await _traffic.PassAsync(exchange, TestContext.Current.CancellationToken);
        }

        string text = new MissingOutput(new("orders", "invoices", new("json:id", null)), _traffic, isOrdered: true)
            .Explain(results, ["jobs-dead"]);

        Assert.Matches(advice, text);
        Assert.Equal(steps == "", text.Contains("connect", StringComparison.Ordinal));
    }
}
