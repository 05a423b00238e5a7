using System.Text;
using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;
using Broker.Model;

namespace Broker.Chaos.Programs;

/// <summary>Explains, from the program's traffic, why its first records have no results.</summary>
/// <param name="isOrdered">See <see cref="RecordFeed.IsOrdered"/>.</param>
internal sealed class MissingOutput(Pipeline pipeline, ProgramTraffic traffic, bool isOrdered)
{
    private const int MaxNames = 5;

    /// <summary>The records of a feed command may have no id that the proxy can find.</summary>
    public bool HasReceived =>
        traffic.Trail.KnowsDeliveries || (pipeline.Feed is not null && traffic.Work.Received > 0);

    /// <summary>For a program that has received its input.</summary>
    public string InputAdvice => pipeline switch
    {
        { FeedsEachRecord: true } => "Check what --feed sends, and that --id selects the id in a result",
        { Feed: not null } => $"--feed gets lines such as {RecordIds.Quote(pipeline.Ids.LineOf(1))}; set them with "
            + "--template, and check that --id selects the id in a result",
        _ => $"An input value is {RecordIds.Quote(ExampleValue)}; set its fields with --template, its encoding with "
            + "--schema, and the place of its id with --id",
    };

    private string ExampleValue =>
        Encoding.UTF8.GetString(pipeline.Ids.Decoded(new(null, pipeline.Ids.ValueOf(1), _ => null)).Value ?? []);

    /// <param name="results">The number of records that have a result.</param>
    /// <param name="deadLetterTopics">Those of the program's queues.</param>
    public string Explain(int results, IReadOnlyList<string> deadLetterTopics) =>
        !HasReceived ? ConnectionAdvice
        : results > 0 && isOrdered ? $"The program must process every partition of {pipeline.Input}"
        : $"The program received its input{DescribeHandling(deadLetterTopics)}, so it may reject the input's form. "
            + InputAdvice;

    private string ConnectionAdvice => pipeline switch
    {
        { FeedsEachRecord: true } => "--feed contains {id}, so it must send that record; it gets no standard input",
        { Feed: not null } => "The program must process what --feed sends",
        { InputType: DestinationType.Exchange } => "The program must connect to $BROKER_AMQP_URL, and a binding "
            + $"must match {Shell.Command($"--routing-key {pipeline.RoutingKey ?? ""}")}",
        _ when isOrdered => "The program must connect to $BROKER_BOOTSTRAP and read every partition of "
            + $"{pipeline.Input}; for a queue, pass --input-type queue",
        _ => $"The program must connect to the run's brokers and take the jobs of {pipeline.Input}",
    };

    private static string List(IEnumerable<string> names) =>
        string.Join(", ", names.Take(MaxNames).Select(RecordIds.Quote));

    private string DescribeHandling(IReadOnlyList<string> deadLetterTopics)
    {
        string[] others = [.. traffic.Usage.Targets.Where(name => name != pipeline.Output)];
        return (others is [] ? "" : $" and wrote to {List(others)}")
            + (!traffic.Trail.HasRefusedJobs ? "" : " and released or rejected jobs"
                + (deadLetterTopics is [] ? "" : $", whose dead letters go to {List(deadLetterTopics)}"));
    }
}
