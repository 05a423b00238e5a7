using Xunit;

namespace Broker.Interop.Tests.Manual;

public sealed class QueuePageTests : Procedure
{
    private const string Page = "docs/develop/queues.md";
    private const string Drain = "broker queue consume jobs --until-empty";

    [Fact]
    [Runs(Page, "Work queues", "Names and counts", "Looking at jobs and purging", "TTL, length limit and expiry")]
    [Runs(Page, "Order", "Deduplication", "One consumer at a time", "Stalled workers")]
    public async Task Jobs_are_redriven_purged_ordered_and_deduplicated()
    {
        RequirePython("proton");
        await RunAsync("dev");
        Expect(await ExampleAsync("Work queues"), "^resize$", "(?s)^encode$.*^resize$|^resize$.*^encode$");
        await ExpectAsync("json '[.backlog, .deadLetters]' queue describe jobs", "[0,0]");

        await RunAsync("""
            broker vhost create shop; broker queue declare mail:out --vhost shop
            echo letter | broker produce mail:out --vhost shop
            """);
        Expect(await ExampleAsync("Names and counts"), "^jobs ", "declared as queue 'mail:out'", @"^shop\S+ +0 +0 +1 ");

        await RunAsync("echo unwanted | k -P -t jobs");
        Expect(await ExampleAsync("Looking at jobs and purging"), "\"unwanted\"");
        await ExpectAsync(Drain, "");

        await ExampleAsync("TTL, length limit and expiry");
        await ExpectAsync("json '.policies | [.ttlMs, .maxLength]' queue describe alerts", "[60000,1000]");

        await ExampleAsync("Order");
        await ExpectAsync(
            $"{Drain} --format json | jq -r '.value + \" \" + (.headers[] | .key + \"=\" + .value)'",
            "pay broker-group-id=17\nship broker-group-id=17");

        await ExampleAsync("Deduplication");
        await ExpectAsync($"for n in 1 2; do echo $n | k -P -t jobs -p 0 -H amqp.message-id=same; done; {Drain}", "1");

        Save("stalled.py", """
            from proton.utils import BlockingConnection
            connection = BlockingConnection("amqp://127.0.0.1")
            receiver = connection.create_receiver("jobs")
            print(receiver.receive().body, flush=True)
            connection.wait(lambda: False, timeout=None)
            """);
        await RunAsync("""
            echo held | k -P -t jobs
            background stalled python3 stalled.py; await 'grep held $LOGS/stalled.log'
            """);
        await Deadline.UntilAsync("the worker to count as stalled", TimeSpan.FromMinutes(2), async () =>
            !(await ExampleAsync("Stalled workers", "release jobs", "release jobs --held-for 1s"))
                .Contains("no receiver"));
        await ExpectAsync(Drain, "held");
        await ExpectAsync("json .policies.consumerTimeoutMs queue describe jobs", "300000");

        await StartExampleAsync("worker", "One consumer at a time");
        await RunAsync("echo only | k -P -t jobs; await 'grep -x only $LOGS/worker.log'");
        await ExpectAsync("json .policies.singleActiveConsumer queue describe jobs", "true");
        Expect(await RunAsync("refused broker queue consume jobs --idle-timeout 20s"), "(?i)exclusive");
    }

    [Fact]
    [Runs("docs/operate/tracing.md", "Finding a message")]
    [Runs("docs/reference/cli.md", "Work queues")]
    public async Task A_dead_letter_is_traced_and_purged()
    {
        await RunAsync("dev");
        Expect(await ExampleAsync("Finding a message"), "^pizza$", "finished", @"jobs\.dlq");
        await RunAsync("await '[ \"$(values jobs.dlq)\" = pizza ]'; echo waiting | k -P -t jobs");

        await ExampleAsync("Work queues");

        await ExpectAsync("json '[.policies.ttlMs, .deadLetters]' queue describe jobs", "[3600000,0]");
        Expect(await RunAsync(Drain), "^waiting$");
    }

    [Fact]
    [Runs("docs/develop/amqp.md", "AMQP 1.0 and JMS", "Topics")]
    [Runs("docs/migrate/jms.md", "Coming from a JMS broker")]
    public async Task AMQP_clients_use_a_queue_and_a_subscription()
    {
        string program = CodeBlock.Under("docs/develop/amqp.md", "AMQP 1.0 and JMS", "python")[0];
        await ExampleAsync("Coming from a JMS broker");
        Expect(await PythonAsync("proton", program), "^two pizzas$");
        await RunAsync("stop dev");
        await ExampleAsync("AMQP 1.0 and JMS");
        Expect(await PythonAsync("proton", program), "^two pizzas$");

        await RunAsync("broker topic create invoices; broker topic create invoice-retries");
        await PythonAsync("proton", """
            import os
            from proton import Message
            from proton.reactor import Container, DurableSubscription
            from proton.utils import BlockingConnection
            container = Container()
            container.container_id = "billing"
            connection = BlockingConnection("amqp://127.0.0.1:5672", container=container)
            receiver = connection.create_receiver("invoices", name="invoices", options=DurableSubscription())
            connection.create_sender("invoices").send(Message(b"unpaid", inferred=True))
            receiver.receive(timeout=60)
            receiver.reject()
            connection.close()
            os._exit(0)
            """);
        await RunAsync("await '[ \"$(json .deadLetters queue describe amqp.billing\\|invoices)\" = 1 ]'");
        await ExampleAsync("Topics");
        await ExpectAsync("values invoice-retries; values invoices", "unpaid\nunpaid");
    }

    [Fact]
    [Runs("docs/operate/policies.md", "Policies")]
    [Runs("docs/operate/console.md", "Exchanges")]
    public async Task Exchanges_route_and_a_policy_parks_dead_letters()
    {
        await RunAsync("dev");

        Expect(await ExampleAsync("Policies"), "dead-letter-exchange.*parked.*dead-letters");
        await RunAsync("echo bad | broker produce orders.new; broker queue consume orders.new -n 1 --ack reject");
        await ExpectAsync("broker queue consume parked --count 1", "bad");

        Expect(await ExampleAsync("Exchanges"), "billing", @"amq\.topic");
        Expect(
            await RunAsync("broker queue consume billing --until-empty --format json"),
            @"\A(?=.*""hello"")(?=.*test-1).*\z");
    }
}
