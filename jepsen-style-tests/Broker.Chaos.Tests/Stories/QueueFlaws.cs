using Broker.Chaos.Histories;
using static Broker.Chaos.Histories.OperationType;

namespace Broker.Chaos.Tests.Stories;

/// <summary>Anomalies of work queues. Job 1 is plain, job 5 has a delay of 2 s, and job 7 expires.</summary>
internal static class QueueFlaws
{
    public static IEnumerable<Flaw> All =>
    [
        new("unfinished-job", Bad: story => story.Queues(1), Good: story => story.Accepted()),
        new("unfinished-job",
            Bad: story => story.Queues(1).Receives(1).Job(1, Jobs.Accept, Fail),
            Good: story => story.Queues(1).Receives(1).Job(1, Jobs.Accept, Info)),
        new("unfinished-job",
            Bad: story => story.Queues(1).Receives(1).Job(1, Jobs.Reject),
            Good: story => story.Queues(1).Receives(1).Job(1, Jobs.Reject).Job(9, Jobs.DeadLetter)),
        new("unfinished-job",
            Bad: story => story.Queues(1).Job(9, Jobs.Expired),
            Good: story => story.Queues(7).Job(9, Jobs.Expired, value: 7)),

        new("returned-job",
            Bad: story => story.Accepted().Receives(2).Job(2, Jobs.Accept),
            Good: story => story.Queues(1).Receives(1).Job(1, Jobs.Accept, Info).Receives(2).Job(2, Jobs.Accept)),
        new("returned-job",
            Bad: story => story.Accepted().Wait(10).Receives(2),
            Good: story => story.Accepted().Receives(2).Job(2, Jobs.Accept, Fail)),
        new("returned-job", Bad: story => story.Accepted().Job(9, Jobs.DeadLetter), Good: story => story.Accepted()),

        new("double-lock",
            Bad: story => story.Queues(1).Receives(1).Kills().Receives(2).Job(1, Jobs.Release).Job(2, Jobs.Accept),
            Good: story => story.Queues(1).Receives(1).Kills().Receives(2).Job(1, Jobs.Accept, Fail)),
        new("double-lock",
            Bad: story => story.Queues(1).Receives(1).Receives(2).Job(1, Jobs.Accept, Fail),
            Good: story => story.Queues(1).Receives(1).Wait(4).Receives(2).Job(1, Jobs.Accept, Fail)),

        new("unfinished-job",
            Bad: story => story.Queues(1).Receives(1).Job(1, Jobs.Process, Info),
            Good: story => story.Processed(Info)),
        new("returned-job", Bad: story => story.Processed().Wait(10).Receives(2), Good: story => story.Processed()),
        new("torn-job",
            Bad: story => story.Queues(1).Receives(1).Job(1, Jobs.Process),
            Good: story => story.Queues(1).Receives(1).Job(1, Jobs.Process, Info)),
        new("torn-job", Bad: story => story.Processed().Job(9, Jobs.Result), Good: story => story.Processed()),
        new("torn-job", Bad: story => story.Processed(Fail), Good: story => story.Processed(Info)),
        new("torn-job",
            Bad: story => story.Processed(Info).Job(9, Jobs.DeadLetter),
            Good: story => story.Queues(1).Receives(1).Job(1, Jobs.Process, Info).Job(9, Jobs.DeadLetter)),

        new("early-job",
            Bad: story => story.Queues(5).Wait(1.9).Receives(1, value: 5),
            Good: story => story.Queues(5).Wait(2).Receives(1, value: 5)),

        new("unordered-job",
            Bad: story => story.Groups().Receives(1, 3).Receives(2, 27).Job(1, Jobs.Accept, value: 3),
            Good: story => story.Groups().Receives(1, 3).Job(1, Jobs.Accept, value: 3).Receives(2, 27)),
    ];

    /// <summary>Jobs 3 and 27 are in one ordered group.</summary>
    private static Story Groups(this Story story) => story.Record(8, Invoke, Jobs.Order, Nothing.Value)
        .Record(8, Ok, Jobs.Order, Nothing.Value).Queues(3).Sends(0, 0, 27, 1);

    private static Story Queues(this Story story, long value) =>
        story.Tells(Jobs.Queue, new Keys([0])).Sends(0, 0, value, 0);

    private static Story Accepted(this Story story) => story.Queues(1).Receives(1).Job(1, Jobs.Accept);

    private static Story Processed(this Story story, OperationType type = Ok) =>
        story.Queues(1).Receives(1).Job(1, Jobs.Process, type).Job(9, Jobs.Result);

    private static Story Kills(this Story story) => story.Tells($"{Functions.Start}kill", new Told("broker 1"));

    private static Story Receives(this Story story, int process, long value = 1) =>
        story.Job(process, Jobs.Receive, Ok, value);

    private static Story Job(this Story story, int process, string function, OperationType type = Ok, long value = 1) =>
        story.Record(process, Invoke, function, Nothing.Value).Record(process, type, function, new Register(0, value));
}
