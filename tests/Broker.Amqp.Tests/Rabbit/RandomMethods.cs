using System.Text;
using Broker.Amqp.Rabbit;
using static Broker.Amqp.Tests.Rabbit.RawClient;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>
/// Sends a seeded sequence of valid and invalid methods over two connections, and records every reply. Each step waits
/// for its effects, so two servers that behave alike give the same transcript.
/// </summary>
internal sealed class RandomMethods(int seed, int firstPort, int secondPort)
{
    private static readonly string[] Types = ["direct", "fanout", "topic", "headers"];
    private static readonly string[] Keys = ["", "a", "b", "a.b", "a.b.c", "a..c"];
    private static readonly string[] Patterns = [.. Keys, "#", "*", "a.*", "a.#", "#.c", "*.*.c", "#.b.#"];

    private static readonly Table[] QueueArguments =
    [
        [], [], [], [],
        new() { ["x-max-length"] = 2 },
        new() { ["x-max-length"] = 2, ["x-overflow"] = "reject-publish" },
        new() { ["x-max-priority"] = 3 },
        new() { ["x-message-ttl"] = 3_600_000, ["x-expires"] = 3_600_000 },
    ];

    private static readonly Table[] InvalidArguments =
    [
        new() { ["x-message-ttl"] = -1 }, new() { ["x-expires"] = 0 }, new() { ["x-max-length"] = "many" },
        new() { ["x-overflow"] = "never" }, new() { ["x-dead-letter-routing-key"] = "a" },
    ];

    private static readonly Table[] Matches =
    [
        [], [], new() { ["h"] = 1 }, new() { ["g"] = "v", ["h"] = 1, ["x-match"] = "any" },
        new() { ["g"] = "v", ["h"] = 2, ["x-match"] = "all" },
    ];

    private readonly Random _random = new(seed);
    private readonly string[] _queues = [$"q{seed}", $"q{seed}.dlq", $"Q:{seed}, é"];
    private readonly string[] _exchanges = [$"x{seed}", $"y{seed}", $"Z:{seed}/é"];
    private RawClient _client = null!;
    private int _messages;

    public List<string> Transcript { get; } = [];

    private string Queue => Rarely ? Pick($"missing{seed}", "amq.mine") : Pick(_queues);

    private string Exchange => Rarely ? Pick("", "amq.mine", "amq.topic") : Pick(_exchanges);

    private bool Rarely => _random.Next(12) == 0;

    public async Task RunAsync(int steps)
    {
        using RawClient first = await ConnectAsync(firstPort), second = await ConnectAsync(secondPort);
        await first.CallAsync(Method.ConfirmSelect, NoBits);
        await second.CallAsync(Method.ConfirmSelect, NoBits);
        for (int i = 0; i < steps; i++)
        {
            _client = Rarely ? second : first;
            if (_client == second)
                Transcript.Add("on the second connection:");

            // The first steps only declare and bind.
            await StepAsync(_random.Next(i < 10 ? 6 : i < 22 ? 12 : 40));
        }

        foreach (RawClient client in (RawClient[])[first, second])
        {
            _client = client;
            foreach (string queue in _queues)
            {
                await ConsumeAllAsync(queue);
                await CallAsync(Method.QueueDelete, Reserved, queue, NoBits);
            }
        }

        foreach (string exchange in _exchanges)
            await CallAsync(Method.ExchangeDelete, Reserved, exchange, NoBits);
        await CallAsync(Method.QueueDelete, Reserved, $"missing{seed}", NoBits);
        await DeadLetterAsync(_queues[0], _queues[1]);
    }

    private Task StepAsync(int kind) => kind switch
    {
        < 3 => CallAsync(
            Method.ExchangeDeclare, Reserved, Exchange, Pick(Types), Pick<byte>(2, 2, 2, 2, 0, 1, 6, 10),
            _random.Next(5) == 0 ? new Table { ["alternate-exchange"] = Pick(_exchanges) } : []),
        < 6 => CallAsync(
            Method.QueueDeclare, Reserved, Queue, Pick<byte>(2, 2, 2, 0, 1, 4, 8, 10, 12),
            Pick(Rarely ? InvalidArguments : QueueArguments)),
        < 11 => CallAsync(
            Method.QueueBind, Reserved, Rarely ? "" : Queue, Exchange, Pick(Patterns), NoBits, Pick(Matches)),
        11 => CallAsync(Method.ExchangeBind, Reserved, Pick(_exchanges), Exchange, Pick("#", "a"), NoBits, new Table()),
        12 => CallAsync(Method.ExchangeUnbind, Reserved, Exchange, Exchange, Pick("#", "a"), NoBits, new Table()),
        13 => CallAsync(Method.QueueUnbind, Reserved, Queue, Exchange, Pick(Patterns), Pick(Matches)),
        14 => CallAsync(Method.ExchangeDelete, Reserved, Exchange, Pick<byte>(0, 1, 1)),
        15 => CallAsync(Method.QueueDelete, Reserved, Queue, Pick<byte>(0, 1, 2, 2)),
        16 => CallAsync(Method.QueuePurge, Reserved, Queue, NoBits),
        17 => Pick(true, false) ? CallAsync(Method.BasicAck, 9999L, NoBits)
            : CallAsync(Pick(Method.TxSelect, Method.TxCommit, Method.TxRollback)),
        18 => ConsumeAllAsync(Queue),
        19 => TransactAsync(),
        < 26 => GetAsync(Queue),
        _ => PublishAsync(),
    };

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private byte[] NextBody() => Encoding.UTF8.GetBytes($"m{++_messages}");

    private async Task PublishAsync()
    {
        (string exchange, string key) = _random.Next(3) == 0 ? ("", Queue) : (Exchange, Pick(Keys));
        Table headers = new() { ["g"] = Pick("v", "w"), ["h"] = Pick(1, 2) };
        if (Rarely)
            headers["CC"] = new[] { Pick(Keys), Pick(_queues) };
        byte priority = Pick<byte>(0, 1, 3, 9);
        Transcript.Add($"> publish m{_messages + 1} to '{exchange}' with '{key}', {headers}, priority {priority}");
        byte[] properties = Encode((short)0x3800, headers, Pick<byte>(1, 2), priority);
        await _client.PublishAsync(exchange, key, NextBody(), properties, Pick<byte>(0, 1));
        if ((await ReadAsync()).Method == Method.BasicReturn)
            await ReadAsync();
    }

    private async Task GetAsync(string queue)
    {
        int outcome = _random.Next(6);
        Reply reply = await CallAsync(Method.BasicGet, Reserved, queue, Convert.ToByte(outcome == 0));
        if (reply.Method != Method.BasicGetOk || outcome == 0)
            return;
        await (outcome switch
        {
            1 => SendAsync(Method.BasicAck, reply.Tag, NoBits),
            2 => SendAsync(Method.BasicReject, reply.Tag, NoBits),
            3 => SendAsync(Method.BasicNack, reply.Tag, Pick<byte>(2, 3)),
            4 => CallAsync(Method.BasicRecover, (byte)1),
            _ => CallAsync(Method.BasicReject, reply.Tag + 1, NoBits),
        });
        if (outcome >= 3)
            await GetAsync(queue);
    }

    private async Task ConsumeAllAsync(string queue)
    {
        Reply declared = await CallAsync(Method.QueueDeclare, Reserved, queue, (byte)1, new Table());
        if (declared.IsClose)
            return;
        await CallAsync(Method.BasicQos, 0, Pick<short>(0, 1, 2), NoBits);
        byte bits = Pick<byte>(0, 1, 2, 4);
        if ((await CallAsync(Method.BasicConsume, Reserved, queue, "c", bits, new Table())).IsClose)
            return;
        for (int i = 0; i < declared.Messages; i++)
        {
            Reply delivery = await ReadAsync();
            if (bits != 2)
                await SendAsync(Method.BasicAck, delivery.Tag, Pick<byte>(0, 1));
        }

        await CallAsync(Method.BasicCancel, "c", NoBits);
        await CallAsync(Method.QueueDeclare, Reserved, queue, (byte)1, new Table());
    }

    /// <summary>Consecutive seeds try each cause with a quorum, a classic and an exclusive queue.</summary>
    private async Task DeadLetterAsync(string source, string target)
    {
        (int kind, int cause) = (seed % 3, seed % 5);
        Table arguments = cause switch
        {
            0 => new() { ["x-message-ttl"] = 1 },
            1 => new() { ["x-max-length"] = 1 },
            2 when kind == 0 => new() { ["x-delivery-limit"] = 1 },
            _ => [],
        };
        arguments["x-queue-type"] = kind == 0 ? "quorum" : "classic";
        arguments["x-dead-letter-exchange"] = "amq.direct";
        string key = Pick(source, target);
        if (key == target)
            arguments["x-dead-letter-routing-key"] = key;
        await CallAsync(Method.QueueDeclare, Reserved, source, (byte)(kind == 2 ? 4 : 2), arguments);
        await CallAsync(Method.QueueDeclare, Reserved, target, Pick<byte>(2, 4), new Table());
        await CallAsync(Method.QueueBind, Reserved, target, "amq.direct", key, NoBits, new Table());
        for (int i = 0; i < (cause == 1 ? 2 : 1); i++)
        {
            await _client.PublishAsync("", source, NextBody(), Encode((short)0x100, cause == 3 ? "1" : "3600000"));
            await ReadAsync();
        }

        bool requeues = arguments.ContainsKey("x-delivery-limit");
        for (int i = 0; cause is 2 or 4 && i < (requeues ? 2 : 1); i++)
        {
            Reply taken = await CallAsync(Method.BasicGet, Reserved, source, NoBits);
            await SendAsync(Method.BasicReject, taken.Tag, Convert.ToByte(requeues));
        }

        await CallAsync(Method.BasicConsume, Reserved, target, "c", (byte)2, new Table());
        await ReadAsync();
    }

    private async Task TransactAsync()
    {
        string queue = Queue;
        await _client.OpenChannelAsync(2);
        await CallAsync(Method.TxSelect);
        await _client.PublishAsync("", queue, NextBody());
        Transcript.Add($"> publish m{_messages} to the queue '{queue}'");
        await CallAsync(Pick(Method.TxCommit, Method.TxRollback));
        await CallAsync(Method.ChannelClose, (short)200, "", 0);
        _client.Channel = 1;
    }

    private Task SendAsync(Method method, params object[] fields)
    {
        Transcript.Add($"> {method} {string.Join(" | ", fields)}");
        return _client.SendAsync(method, fields);
    }

    private async Task<Reply> CallAsync(Method method, params object[] fields)
    {
        await SendAsync(method, fields);
        return await ReadAsync();
    }

    private async Task<Reply> ReadAsync()
    {
        Reply reply = await _client.ReadAsync();

        // With one message in flight, the 'multiple' flag has no meaning.
        Transcript.Add(reply.Method is Method.BasicAck or Method.BasicNack
            ? $"{reply.Method} {reply.Tag}"
            : reply.ToString());
        if (reply.Method == Method.ConnectionClose)
            throw new IOException(reply.Text);
        if (reply.IsClose)
        {
            await _client.SendAsync(Method.ChannelCloseOk);
            await _client.OpenChannelAsync(_client.Channel);
            await _client.CallAsync(Method.ConfirmSelect, NoBits);
        }

        return reply;
    }
}
