using System.Buffers;
using System.Text;
using Broker.Client.EntityFrameworkCore.Tables;
using Broker.Client.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.EntityFrameworkCore.Tests.Scenario;

namespace Broker.Client.EntityFrameworkCore.Tests;

[Trait("Tier", "Default")]
public sealed class OutboxSubclassTests(Servers servers)
{
    private static readonly ISerde<Order> Json = Serdes.Json<Order>();

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_wrapped_serde_stores_the_whole_value_and_the_declared_key(bool isAsync)
    {
        await using Scenario app = await CreateAsync(servers, Engine.Sqlite);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => app.Open()).AddBroker(servers.Cluster.BootstrapServers)
            .AddSerde(isAsync ? new YieldingSerde() : Serdes.Create<Order>(Json.Serialize, Json.Deserialize))
            .AddOutbox<NotesContext>(options => options with { Relay = false });
        using IHost host = builder.Build();
        await using NotesContext db = app.Open();
        ProducerRecord<Order, Order> record = new(app.Topic, new Rush(1, 2), new Rush(1, 2));

        await host.Services.GetRequiredService<IOutbox>().AddAsync(db, record, Token);
        await db.SaveChangesAsync(Token);

        OutboxRecord row = await db.Set<OutboxRecord>().SingleAsync(Token);
        Assert.Equal("""{"id":1}""", Encoding.UTF8.GetString(row.Key!));
        Assert.Equal(record.Value, Serdes.Json<Rush>().Deserialize(row.Value));
    }

    private record Order(int Id);

    private sealed record Rush(int Id, int Hours) : Order(Id);

    private sealed class YieldingSerde : IAsyncSerde<Order>
    {
        public async ValueTask SerializeAsync(
            Order value, IBufferWriter<byte> output, SerdeContext context, CancellationToken token)
        {
            await Task.Yield();
            Json.Serialize(value, output);
        }

        public ValueTask<Order> DeserializeAsync(
            ReadOnlyMemory<byte> data, SerdeContext context, CancellationToken token) =>
            new(Json.Deserialize(data.Span));
    }
}
