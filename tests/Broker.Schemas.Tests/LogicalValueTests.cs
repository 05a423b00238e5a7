using static Broker.Schemas.Tests.Samples;

namespace Broker.Schemas.Tests;

/// <summary>A value of a logical or well-known type is stored as it was meant, or refused.</summary>
public sealed class LogicalValueTests
{
    private const string Price = "{'type':'bytes','logicalType':'decimal','precision':18,'scale':2}";
    private const string Small = "{'type':'bytes','logicalType':'decimal','precision':2,'scale':2}";
    private const string Wide = "{'type':'bytes','logicalType':'decimal','precision':77,'scale':38}";
    private const string Fixed = "{'type':'fixed','name':'F','size':5,'logicalType':'decimal','precision':9,'scale':2}";
    private const string Big = "{'type':'bytes','logicalType':'big-decimal'}";
    private const string Uuid = "{'type':'fixed','name':'F','size':16,'logicalType':'uuid'}";
    private const string Period = "{'type':'fixed','name':'F','size':12,'logicalType':'duration'}";
    private const string Date = "{'type':'int','logicalType':'date'}";
    private const string Instant = "{'type':'long','logicalType':'timestamp-millis'}";
    private const string Local = "{'type':'long','logicalType':'local-timestamp-nanos'}";
    private const string Cents = "'logicalType':'decimal','precision':9,'scale':2";
    private const string Connect = "'type':'bytes','connect.name':'org.apache.kafka.connect.data.Decimal'";
    private const string ConnectPrice = $"{{{Connect},'connect.parameters':{{'scale':'2'}}}}";
    private const string Plain = "{'type':'fixed','name':'F','size':5}";

    [Theory]
    [InlineData(Price, "'12.50'", "12.50")]
    [InlineData(Price, "'-12'", "-12.00")]
    [InlineData(Price, "'1.25E+3'", "1250.00")]
    [InlineData(Price, "'0E-8'", "0.00")]
    [InlineData(Price, "'\\tÄ'", "25.00")]
    [InlineData(Price, "'\\u0031\\u0032'", "125.94")]
    [InlineData(Price, "{'hex':'3039'}", "123.45")]
    [InlineData(Fixed, "'-2.50'", "-2.50")]
    [InlineData(Wide, "12.5", "12.50000000000000000000000000000000000000")]
    [InlineData(Big, "'12.50'", "12.50")]
    [InlineData("{'type':{'type':'bytes'},'logicalType':'decimal','precision':4}", "'12'", "12")]
    [InlineData($"{{'type':{{'type':'fixed','name':'F','size':5,'precision':9,'scale':2}},{Cents}}}", "1", "1.00")]
    [InlineData($"{{{Connect},{Cents}}}", "'12.50'", "12.50")]
    [InlineData($"{Price},'logicalType':'decimal'", "'12.50'", "12.50")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':4,'scale':'0'}", "12", "12")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':9,'scale':'2'}", "12.5", "12.50")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':9,'scale':2.0}", "12.5", "12.50")]
    [InlineData("{'type':'bytes','precision':255,'scale':0}", "'hello'", "'hello'")]
    [InlineData("{'type':'bytes','precision':255,'scale':0}", "''", "''")]
    [InlineData("{'type':'bytes','logicalType':'uuid'}", "'0-1'", "'0-1'")]
    [InlineData(ConnectPrice, "'A'", "'A'")]
    [InlineData(ConnectPrice, "0.50", @"'\u0032'")]
    [InlineData($"'string',{Cents}", "'12.50'", "'12.50'")]
    [InlineData("{'type':'bytes','logicalType':'json'}", "'12.50'", "'12.50'")]
    [InlineData("'bytes','precision':255,'scale':0", "'text'", "'text'")]
    [InlineData("'long','logicalType':'timestamp-millis'", "5", "5")]
    [InlineData($"[{ConnectPrice},'double']", "12.5", "{'double':12.5}")]
    [InlineData($"['null',{Price}]", "{'bytes':'12.50'}", "12.50")]
    [InlineData($"[{Price},'string']", "'n/a'", "{'string':'n/a'}")]
    [InlineData($"[{Price},{{'type':'map','values':'string'}}]", "{'hex':'12'}", "{'map':{'hex':'12'}}")]
    [InlineData($"[{Date},'string']", "'2030-01-31'", "{'string':'2030-01-31'}")]
    [InlineData($"['double',{Price}]", "1234567890123456.78", "{'bytes':1234567890123456.78}")]
    [InlineData("['float','long']", "16777217", "{'long':16777217}")]
    [InlineData("['float','double']", "1234567.89", "{'double':1234567.89}")]
    [InlineData("['float','double']", "0.1", "{'float':0.1}")]
    [InlineData(Date, "'1969-12-31'", "-1")]
    [InlineData("{'type':'long','logicalType':'time-micros'}", "'01:00:00.5'", "3600500000")]
    [InlineData(Instant, "'1970-01-01T05:30:01.250+05:30'", "1250")]
    [InlineData(Instant, "'1969-12-31 22:59:59.999000-01'", "-1")]
    [InlineData(Local, "'1970-01-01T00:01'", "60000000000")]
    public void An_Avro_value_reads_back_as_it_was_meant(string type, string input, string output) =>
        AssertReadsBack(AvroField(type), input, output);

    [Theory]
    [InlineData(ConnectPrice, "12.50", "0404E2")]
    [InlineData($"{{{Connect},'connect.parameters':{{'scale':'-2'}},'logicalType':'decimal'}}", "1200", "020C")]
    [InlineData($"'bytes',{Cents}", "{'hex':'04e2'}", "0404E2")]
    [InlineData(Big, "12.50", "080404E204")]
    [InlineData(Uuid, "'00112233-4455-6677-8899-AABBCCDDEEFF'", "00112233445566778899AABBCCDDEEFF")]
    [InlineData(Period, "'P1Y2M3DT0.1S'", "0E0000000300000064000000")]
    public void An_Avro_value_has_the_bytes_of_the_specification(string type, string input, string hex) =>
        Assert.Equal(hex, Convert.ToHexString(AvroField(type).Encode($"{{'f':{input}}}")));

    [Theory]
    [InlineData(Price, "'12,50'|'1,250.00'|'$12'|'£12'|'12 €'|' 12'|'12.50\\r'|''|'\\u00a0'|'NaN'|'BOI='|'09'|'0.001'")]
    [InlineData(Price, "1e17|1e999999999|true|{'hex':'1'}|{'hex':1}|'(12)'|'1\\u00a0250'|'١٢'")]
    [InlineData(Fixed, "'12,50'|{'hex':'01'}")]
    [InlineData(ConnectPrice, "'12,50'|12.505|'2'|'12.50'|'.5'|'1e3'|'£1.50'|'12.50 EUR'")]
    [InlineData(ConnectPrice, @"'BOI='|'$12'|'12 EUR'|' 12'|'12.'|'1 250'|'12.50\r'")]
    [InlineData($"{{{Connect},'connect.parameters':{{'scale':'0','connect.decimal.precision':'2'}}}}", "100")]
    [InlineData(Big, "'12,50'|1e9999")]
    [InlineData(Uuid, "'0011223344556677'|7")]
    [InlineData(Period, "'three months'|'P'|'PT0.0001S'|'PT9999H'")]
    [InlineData(Date, "'01/02/2030'|'2030-02-30'|'20300131'|'2030-01-31T12:00:00Z'|1.5")]
    [InlineData(Instant, "'2030-01-31T12:00:00'|'2030-01-31'|'2030-01-31T12:00:00.0001Z'|'2030-01-31T24:00:00Z'")]
    [InlineData(Local, "'2030-01-31T12:00:00Z'|'2300-01-01T00:00:00'")]
    public void An_unclear_Avro_value_is_refused_with_its_field(string type, string inputs)
    {
        AssertAllRefused(AvroField(type), inputs);
        AssertAllRefused(AvroField($"['null',{type}]"), inputs);
    }

    [Theory]
    [InlineData("{'type':'bytes','logicalType':'decimal','scale':2}", "'12.50'", "Set 'precision'")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':'9'}", "12.50", "Set 'precision'")]
    [InlineData("['null','int',{'type':'bytes','logicalType':'decimal','precision':0}]", "'1'", "Set 'precision'")]
    [InlineData("{'type':'fixed','name':'F','size':5,'logicalType':'decimal'}", "'12.50'", "Set 'precision'")]
    [InlineData($"{{'type':{Plain},'logicalType':'decimal'}}", "'12.50'", "Set 'precision'")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':9,'scale':-1}", "'10'", "Set 'scale'")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':1,'scale':2}", "'0.01'", "Set 'scale'")]
    [InlineData("{'type':'bytes','logicalType':'DECIMAL','precision':9}", "'12'", "'logicalType': 'decimal'")]
    [InlineData("{'type':'bytes','logical_type':'decimal','precision':9}", "'12'", "'logicalType': 'decimal'")]
    [InlineData("{'type':'bytes','precision':9,'scale':2}", "'12.50'", "'logicalType': 'decimal'")]
    [InlineData($"{{{Connect}}}", "'12.50'", "connect.parameters")]
    [InlineData($"{{{Connect},'connect.parameters':{{'scale':'-2147483648'}}}}", "'1'", "connect.parameters")]
    [InlineData($"'bytes',{Cents}", "'12.50'", "on the field")]
    [InlineData($"['null',{Plain}],{Cents}", "'12.50'", "on the field")]
    [InlineData($"{{'type':['null','bytes'],{Cents}}}", "'12.50'", "on the union")]
    [InlineData($"{{'type':'array','items':'bytes',{Cents}}}", "['12.50']", "on the array")]
    [InlineData("{'type':'fixed','name':'F','size':5,'logicalType':'big-decimal'}", "'12.50'", "to bytes")]
    [InlineData("{'type':'fixed','name':'F','size':3,'logicalType':'duration'}", "'P1D'", "size 12")]
    [InlineData("'int','logicalType':'date'", "'2030-01-31'", "on the field")]
    [InlineData("{'type':'int','logicalType':'timestamp-millis'}", "'2030-01-31T12:00Z'", "to long")]
    [InlineData(
        "{'type':'record','name':'io.debezium.data.VariableScaleDecimal','fields':[{'name':'value','type':'bytes'}]}",
        "{'value':'12.50'}", "unscaled")]
    public void Text_for_a_malformed_logical_type_is_refused_with_the_cause(string type, string input, string cause)
    {
        var error = Assert.Throws<PayloadException>(() => AvroField(type).Encode($"{{'f':{input}}}")).Error;
        Assert.StartsWith("$.f", error.Path);
        Assert.Contains(Quoted(cause), error.Reason);
    }

    [Theory]
    [InlineData(Plain, 2, false)]
    [InlineData(Fixed, 4, true)]
    [InlineData(Fixed, 2, true)]
    public void Only_the_definition_gives_a_name_its_logical_type(string definition, int scale, bool converts)
    {
        string record = "{'type':'record','name':'R','fields':[{'name':'other','type':'F'}," +
            $"{{'name':'f','type':{{'type':'F','logicalType':'decimal','precision':9,'scale':{scale}}}}}]}}";
        (string, string)[][] orders = [[("a", definition), ("b", record)], [("a", record), ("b", definition)]];
        Assert.All(orders, references =>
        {
            var schema = Parse(SchemaFormat.Avro, "'R'", references);
            var refusal = Xunit.Record.Exception(() => schema.Encode("{'other':'12.50','f':'12.50'}"));
            Assert.Equal(converts ? null : "$.f", ((PayloadException?)refusal)?.Error.Path);
        });
    }

    [Theory]
    [InlineData($"'bytes',{Cents}")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':9,'scale':'2'}")]
    public void Correcting_a_logical_type_is_compatible(string type) =>
        Assert.Empty(AvroField(Price).CheckCanRead(AvroField(type)));

    [Fact]
    public void A_change_of_scale_is_incompatible_also_in_quotes() => Assert.NotEmpty(
        AvroField("{'type':'bytes','logicalType':'decimal','precision':9,'scale':'4'}").CheckCanRead(AvroField(Price)));

    [Fact]
    public void A_default_that_looks_like_an_amount_is_valid_but_not_written()
    {
        var schema = AvroField(Price + ",'default':'0.00'");
        Assert.Null(schema.Warning);
        AssertFault(Assert.Throws<PayloadException>(() => schema.Encode("{}")).Error, "$.f: the default \"0.00\"");
        Assert.Throws<PayloadException>(() => AvroField($"'bytes',{Cents},'default':'0.00'").Encode("{}"));
        Assert.Equal([2, 0], AvroField(Price + ",'default':'\\u0000'").Encode("{}"));
    }

    [Theory]
    [InlineData(Small, null)]
    [InlineData(Wide, null)]
    [InlineData(Big, null)]
    [InlineData(ConnectPrice, null)]
    [InlineData($"'bytes',{Cents}", null)]
    [InlineData("{'type':'bytes','logicalType':'uuid'}", null)]
    [InlineData($"{Plain},{Cents}", 5)]
    [InlineData(Fixed, 5)]
    [InlineData(Uuid, 16)]
    [InlineData(Period, 12)]
    public void Whatever_is_printed_reads_back_unchanged(string type, int? size)
    {
        var (schema, random) = (AvroField(type), new Random(1));
        for (int i = 0; i < 1_000; i++)
        {
            byte[] alphabet = random.Pick<byte[]>([.. "0123.-e"u8], [2, 4, 9, 32, 49, 0xA0, 0xFF, 0]);
            byte[] bytes = random.GetItems(alphabet, size ?? random.Next(6));
            byte[] json = schema.ToJson(size is null ? [(byte)(2 * bytes.Length), .. bytes] : bytes);
            Assert.Equal(json, schema.ToJson(schema.FromJson(json)));
        }
    }

    [Theory]
    [InlineData("confluent.type.Decimal", "'12.50'", "{'value':'BOI=','precision':4,'scale':2}")]
    [InlineData("confluent.type.Decimal", "-26587.00", "{'value':'/9dudA==','precision':7,'scale':2}")]
    [InlineData("google.protobuf.Timestamp", "'2030-01-31 13:00:00.5+0100'", "'2030-01-31T12:00:00.500Z'")]
    [InlineData("google.protobuf.FieldMask", "'a, b_c'", "'a,bC'")]
    public void A_Protobuf_value_reads_back_as_it_was_meant(string type, string input, string output) =>
        AssertReadsBack(ProtoField(type), input, output);

    [Theory]
    [InlineData("confluent.type.Decimal", "{'value':'1250','scale':2}|{'value':'-12'}|{'value':'12.50'}|'12,50'")]
    [InlineData("google.protobuf.Timestamp", "'2030-01-31T12:00:00'|'2030-31-01T12:00:00Z'|1700000000")]
    [InlineData("google.protobuf.Duration", "'5m'|5|'PT5S'")]
    [InlineData("google.protobuf.Struct", "{'id':9007199254740993}")]
    [InlineData("google.protobuf.BytesValue", "'this is not in base'")]
    [InlineData("google.protobuf.Int64Value", "1.5|'1,000'")]
    [InlineData("google.type.Money", "'12.50'|{'units':12.5}")]
    public void An_unclear_Protobuf_value_is_refused_with_its_field(string type, string inputs) =>
        AssertAllRefused(ProtoField(type), inputs);

    private static void AssertReadsBack(ParsedSchema schema, string input, string output) => Assert.All(
        [input, output],
        each => Assert.Equal(Quoted($"{{'f':{output}}}"), schema.Decode(schema.Encode($"{{'f':{each}}}"))));

    private static void AssertAllRefused(ParsedSchema schema, string inputs) => Assert.All(
        inputs.Split('|'),
        input => AssertFault(Assert.Throws<PayloadException>(() => schema.Encode($"{{'f':{input}}}")).Error, "$.f"));

    private static ParsedSchema AvroField(string type) =>
        Parse(SchemaFormat.Avro, $"{{'type':'record','name':'R','fields':[{{'name':'f','type':{type}}}]}}");

    private static ParsedSchema ProtoField(string type) => Parse(
        SchemaFormat.Protobuf,
        string.Concat(ProtoBuiltIns.Paths.Select(path => $"import '{path}';")) +
        $"message M {{ optional {type} f = 1; }}");
}
