using System.CommandLine;

namespace Broker.Cli.Help;

/// <summary>The examples in the help. A test parses each one, and requires one for every command.</summary>
internal static class CommandExamples
{
    /// <summary>A group of commands shows the first few of its examples.</summary>
    private const int ShownForGroup = 4;

    private const string Lines = """
        broker dev
        broker dev --apply cluster.yaml --data ./data
        broker topic create orders --partitions 6
        broker topic list
        broker topic describe orders
        broker topic alter orders --config retention.ms=1209600000
        broker topic add-partitions orders --partitions 12
        broker topic set-replication-factor orders 5
        broker topic delete orders --dry-run
        broker topic delete-records orders-0 --before 7d --dry-run
        broker topic restore orders --time 2h --as orders-restored
        broker topic restores
        broker topic accept-state-loss jobs-0 --dry-run
        broker produce orders --file orders.txt
        broker produce orders --input json --file orders.jsonl
        broker consume orders --from earliest --until-end
        broker consume orders --group billing
        broker queue create jobs
        broker queue list
        broker queue describe jobs
        broker queue consume jobs --count 1
        broker queue declare billing
        broker queue configure jobs --config share.retry.backoff.ms=5000
        broker queue peek jobs --count 5
        broker queue purge jobs --dry-run
        broker queue trim jobs --dry-run
        broker queue release jobs --held-for 30m --dry-run
        broker queue redrive jobs --dry-run
        broker queue reset jobs --topic jobs --to earliest --dry-run
        broker queue delete jobs --dry-run
        broker group list
        broker group describe billing
        broker group reset billing --topic orders --to 2h --dry-run
        broker group delete billing --dry-run
        broker group delete-offsets billing --topic old-orders --dry-run
        broker group configure billing --config consumer.session.timeout.ms=50000
        broker trace order-17 --from 2h
        broker apply cluster.yaml --dry-run
        broker apply cluster.yaml --yes
        broker export --prefix orders.
        broker exchange create events --type topic
        broker exchange bind events --queue billing --key 'order.*'
        broker exchange publish events --key order.new --body hello
        broker exchange list --rates
        broker exchange describe events
        broker exchange unbind events --queue billing --key 'order.*' --dry-run
        broker exchange delete events --dry-run
        broker vhost create shop
        broker vhost list
        broker vhost describe shop
        broker vhost delete shop --dry-run
        broker policy set dead-letters --pattern '^orders' --apply-to queues --set dead-letter-exchange=parked
        broker policy list
        broker policy explain orders.new
        broker policy delete dead-letters --dry-run
        broker schema register orders-value order.avsc
        broker schema check orders-value order.avsc
        broker schema list
        broker schema get orders-value --version 1
        broker schema configure orders-value --compatibility full_transitive
        broker schema delete orders-value --version 1 --dry-run
        broker schema import --from http://registry:8081
        broker transaction list --hanging
        broker transaction describe billing-1
        broker transaction abort billing-1 --dry-run
        broker chaos run --time 5m
        broker chaos exec --input orders --output invoices -- ./service
        broker chaos verify --profile staging
        broker chaos check . --max-write-pause 2s
        broker perf produce load --partitions 12 --duration 30s
        broker perf consume load --consumers 3
        broker perf end-to-end load --rate 5000 --duration 30s
        broker deploy prepare prod broker-1 broker-2 broker-3
        broker deploy install broker-1
        broker deploy status prod
        broker deploy restart --profile prod --dry-run -- ssh {host} sudo systemctl restart broker
        broker serve --config broker.json
        broker config check --config broker.json
        broker cluster health
        broker cluster status
        broker cluster can-stop 2
        broker cluster rebalance --plan
        broker cluster raft orders-0
        broker cluster reassign orders-0 --replicas 1,4,5
        broker cluster reassignments --watch
        broker cluster decommission 1 --plan
        broker cluster balancer status
        broker cluster balancer preview
        broker cluster balancer pause
        broker cluster balancer resume
        broker cluster balancer enable
        broker cluster balancer disable
        broker cluster balancer unpin orders
        broker cluster maintenance 2
        broker cluster maintenance 2 --off
        broker cluster voters list
        broker cluster voters add 4 --dry-run
        broker cluster voters remove 1 --dry-run
        broker cluster voters replace 1 4 --dry-run
        broker cluster unregister 1 --dry-run
        broker cluster config --config max.connections=20000 --dry-run
        broker cluster log-level --set Broker.Groups=DEBUG
        broker cluster features
        broker cluster finalize --dry-run
        broker connection list --user billing
        broker connection close ID --dry-run
        broker migrate plan --from kafka1:9092
        broker migrate copy --from kafka1:9092
        broker migrate verify --from kafka1:9092
        broker migrate cutover --from kafka1:9092 --dry-run
        broker migrate cancel --dry-run
        broker migrate offsets --from kafka1:9092 --dry-run
        broker migrate messages --from amqp://admin@rabbit:5672/shop --from-api http://rabbit:15672 --dry-run
        broker app add billing --read orders
        broker app describe billing
        broker app rotate billing
        broker app remove billing --dry-run
        broker user set alice
        broker user list
        broker user delete alice --dry-run
        broker acl add --principal User:alice --consumer --topic orders --group billing
        broker acl list --topic orders
        broker acl remove --principal User:alice --consumer --topic orders --group billing --dry-run
        broker quota set --for-user alice producer_byte_rate=1048576
        broker quota list
        broker quota delete --for-user alice producer_byte_rate
        broker team set billing. --max-partitions 200 --max-bytes 500GiB
        broker team list
        broker team remove billing.
        broker protection add billing. --prefixed
        broker protection list
        broker protection remove billing. --prefixed --dry-run
        broker tls create certificates --broker broker-1 --broker broker-2 --broker broker-3
        broker backup create
        broker backup list
        broker backup verify --config broker.json
        broker backup pin --point 42
        broker backup unpin --point 42
        broker backup prune --config broker.json --dry-run
        broker restore --config broker.json --dry-run
        broker recover --config broker.json --dry-run
        broker site status --config broker.json
        broker site switch --to west --config broker.json
        broker site failover --to west --config broker.json
        broker site rejoin --config broker.json
        broker site cancel --config broker.json
        broker site rescue /mnt/east-1 /mnt/east-2 --config broker.json --topic orders
        broker remote-storage claim --config broker.json --cluster ID --dry-run
        broker runbook disk_full
        broker debug bundle
        broker log verify /var/lib/broker/data
        broker log dump /var/lib/broker/data
        broker completion bash
        """;

    public static IReadOnlyList<string> All => Lines.ReplaceLineEndings("\n").Split('\n');

    public static IEnumerable<string> Of(Command command)
    {
        string prefix = $"{NameOf(command)} ";
        IEnumerable<string> own = All.Where(line => $"{line} ".StartsWith(prefix, StringComparison.Ordinal));
        return command.Subcommands.Count > 0 ? own.Take(ShownForGroup) : own;
    }

    /// <summary>The words that select the command, such as <c>broker topic list</c>.</summary>
    private static string NameOf(Command command) => command.Parents.OfType<Command>().FirstOrDefault() is { } parent
        ? $"{NameOf(parent)} {command.Name}"
        : "broker";
}
