using System.Buffers;
using System.Reflection;
using System.Reflection.Emit;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using MessagePack;
using MessagePack.Resolvers;
using Xunit;

namespace Broker.Client.Tests.Serialization;

public sealed partial class SubclassesTests
{
    private const string Whole = "{'hours':2,'id':1}";

    private static readonly Rush Urgent = new(1, 2);

    [Union(0, typeof(Order))]
    public interface IEvent;

    public interface IHidden
    {
        int Code { get; }
    }

    [Fact]
    public void Json_has_the_members_of_the_run_time_class_at_any_depth()
    {
        Check<Order>(Urgent, Whole);
        Check<IEvent>(Urgent, Whole);
        Check<object>(Urgent, Whole);
        Check<Order>(new Marked(1), "{'id':1}");
        Check<Order[]>([new(0), Urgent, new Gift(3, "x")], $"[{{'id':0}},{Whole},{{'note':'x','id':3}}]");
        Check<object>(new Box<Order>(Urgent), $"{{'data':{Whole}}}");
        Check(new Dictionary<string, Box<IEvent>> { ["k"] = new(Urgent) }, $"{{'k':{{'data':{Whole}}}}}");
        Check<Shape>(new Circle(Urgent), $"{{'$type':'circle','order':{Whole}}}");
        Assert.Equal(Whole, Json(Serdes.StrictJson(OrderJson.Default.Order), Urgent));
        Assert.Equal("{'id':1}", Json(Serdes.Json(OrderJson.Default.Order), new Marked(1)));
        Assert.Equal("{'Id':1}", Json(Serdes.Json(WriteOnly.Default.Order), new(1)));

        static void Check<T>(T value, string expected) => Assert.All(
            [Serdes.Json<T>(), Serdes.StrictJson<T>()],
            serde => Assert.Equal((expected, expected), (Json(serde, value), Json(serde, value))));
    }

    [Fact]
    public void Json_fails_if_it_cannot_write_the_whole_value_for_a_reader_of_the_declared_type()
    {
        JsonSerializerOptions closed = new() { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };
        AssertRefused(Serdes.Json(OrderJson.Default.Order), new Gift(1, "x"));
        AssertRefused(Serdes.StrictJson(OrderJson.Default.OrderArray), [new Gift(1, "x")]);
        AssertRefused(Serdes.Json(WriteOnly.Default.Order), Urgent);
        AssertRefused(Serdes.Json<Order>(closed), Urgent);
        AssertRefused(Serdes.Json<IHidden>(), new Gift(1, "x"));
        Queue<Order> once = new([Urgent]);
        AssertRefused(Serdes.Json<IEnumerable<Order>>(), once.ToArray().Where(each => once.TryDequeue(out _)));
    }

    [Fact]
    public void MessagePack_fails_only_where_it_would_lose_data()
    {
        MessagePackSerializerOptions options = ContractlessStandardResolver.Options;
        AssertRefused(Serdes.MessagePack<Order>(options), Urgent);
        AssertRefused(Serdes.MessagePack<Order>(ContractlessStandardResolverAllowPrivate.Options), Urgent);
        AssertRefused(Serdes.MessagePack<Box<List<Order>>>(options), new([Urgent]));
        AssertRefused(Serdes.MessagePack<IEvent>(options), new Marked(1));
        AssertUnchanged<Order>(new Marked(1), options);
        AssertUnchanged<IEvent>(new Order(1), options);
        AssertUnchanged<object>(Urgent, options);
        AssertUnchanged<IList<Order>>([new(1)], options);
        AssertUnchanged<IHidden>(new Gift(1, "x"), TypelessContractlessStandardResolver.Options);

        static void AssertUnchanged<T>(T value, MessagePackSerializerOptions options) => Assert.Equal(
            MessagePackSerializer.Serialize(value, options, TestContext.Current.CancellationToken),
            Bytes(Serdes.MessagePack<T>(options), value));
    }

    [Fact]
    public void Keys_have_the_bytes_of_their_declared_type() => Assert.All(
        [
            Serdes.Json<Order>(), Serdes.StrictJson(OrderJson.Default.Order),
            Serdes.MessagePack<Order>(ContractlessStandardResolver.Options),
            Serdes.Create<Order>(Serdes.Json<Order>().Serialize, Serdes.Json<Order>().Deserialize),
        ],
        serde => Assert.Equal(Bytes(serde, new(1)), Bytes(Serdes.ForKeys(serde), new Gift(1, "x"))));

    [Fact]
    public void Members_that_hold_no_data_are_not_sent_and_fail_no_send()
    {
        var json = Serdes.StrictJson<Entity>(new JsonSerializerOptions { IncludeFields = true });
        var packed = Serdes.MessagePack<Entity>(ContractlessStandardResolver.Options);
        foreach (Entity value in (Entity[])[new Computed(), ProxyOf<Entity>(typeof(Entity))])
        {
            Assert.Equal("{'Id':0}", Json(json, value));
            Assert.Equal(Bytes(packed, new()), Bytes(packed, value));
        }

        Cycle cycle = new();
        cycle.Owner = cycle;
        Assert.Equal("{'Owner':null,'Id':0}", Json(json, cycle));
        Assert.Equal("{'Owner':null,'Id':0}", Json(json, ProxyOf<Entity>(typeof(Linked))));
        Assert.Equal("{}", Json(Serdes.Json<IEvent>(), ProxyOf<IEvent>(typeof(Entity), typeof(IEvent))));
        Assert.Equal("[1]", Json(Serdes.Json<IEnumerable<int>>(), [1]));
    }

    /// <summary>A generated class with a member of its own, as a proxy or a mock has.</summary>
    private static T ProxyOf<T>(Type parent, params Type[] interfaces)
    {
        TypeBuilder proxy = AssemblyBuilder.DefineDynamicAssembly(new("Proxies"), AssemblyBuilderAccess.Run)
            .DefineDynamicModule("Proxies").DefineType("Proxy", TypeAttributes.Public, parent, interfaces);
        proxy.DefineField("LazyLoader", typeof(object), FieldAttributes.Public);
        return (T)Activator.CreateInstance(proxy.CreateType())!;
    }

    private static void AssertRefused<T>(ISerde<T> serde, T value) => Assert.Contains(
        "would lose data", Assert.ThrowsAny<Exception>(() => Bytes(serde, value)).ToString(), StringComparison.Ordinal);

    private static string Json<T>(ISerde<T> serde, T value) =>
        Encoding.UTF8.GetString(Bytes(serde, value)).Replace('"', '\'');

    private static byte[] Bytes<T>(ISerde<T> serde, T value)
    {
        ArrayBufferWriter<byte> output = new();
        serde.Serialize(value, output);
        return output.WrittenSpan.ToArray();
    }

    public class Entity
    {
        public int Id { get; set; }
    }

    public sealed class Computed : Entity
    {
        public int Next => Id + 1;

        public Action Changed { get; set; } = () => { };
    }

    public class Linked : Entity
    {
        public Entity? Owner { get; set; }

        public Action Changed { get; set; } = () => { };
    }

    public sealed class Cycle : Linked;

    public record Order(int Id) : IEvent;

    public sealed record Rush(int Id, int Hours) : Order(Id);

    public sealed record Marked(int Id) : Order(Id);

    public sealed record Gift(int Id, string Note) : Order(Id), IHidden
    {
        int IHidden.Code => Id;
    }

    public sealed record Box<T>(T Data);

    [JsonDerivedType(typeof(Circle), "circle")]
    public abstract record Shape;

    public sealed record Circle(Order Order) : Shape;

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Order[]))]
    [JsonSerializable(typeof(Rush))]
    internal sealed partial class OrderJson : JsonSerializerContext;

    [JsonSerializable(typeof(Order), GenerationMode = JsonSourceGenerationMode.Serialization)]
    internal sealed partial class WriteOnly : JsonSerializerContext;
}
