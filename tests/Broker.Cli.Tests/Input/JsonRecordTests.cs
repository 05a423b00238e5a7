using System.Text;
using Broker.Cli.Input;
using Broker.Client;
using Xunit;

namespace Broker.Cli.Tests.Input;

public sealed class JsonRecordTests
{
    [Theory]
    [InlineData("""{"key":"k","vaule":"v"}""", "unknown field 'vaule'")]
    [InlineData("""{"value":"a","value":"b"}""", "invalid JSON")]
    [InlineData("""{"value":"\ud800"}""", "invalid JSON")]
    [InlineData("""{"value":"a","valueBase64":"YQ=="}""", "not both")]
    [InlineData("""{"keyBase64":"*"}""", "not valid base64")]
    [InlineData("""{"partition":-1}""", "partition is -1")]
    [InlineData("""{"timestamp":"today"}""", "timestamp is")]
    [InlineData("""{"headers":[{"value":"v"}]}""", "no key")]
    [InlineData("""{"value":1,"valueEncoding":"text"}""", "not a string")]
    [InlineData("""{"value":1,"valueEncoding":"avro"}""", "unknown encoding 'avro'")]
    [InlineData("""{"valueBase64":"YQ==","valueSchemaId":1}""", "must be schema")]
    [InlineData("""{"value":1,"valueSchemaId":1,"valueSubject":"s"}""", "excludes a subject")]
    [InlineData("""{"records":[],"value":1}""", "unknown field 'value'")]
    [InlineData("""{"groupId":""}""", "groupId is empty")]
    [InlineData("""{"groupId":7}""", "groupId is not a string")]
    [InlineData("""{"priority":10}""", "from 0 to 9")]
    [InlineData("""{"delayMs":-1}""", "delayMs is -1")]
    [InlineData("""{"ttlMs":0}""", "ttlMs is 0")]
    [InlineData("[]", "not a JSON object")]
    public void Invalid_records_name_the_cause(string line, string cause) =>
        Assert.Contains(cause, Assert.Throws<FormatException>(() => Parse(line)).Message);

    [Theory]
    [InlineData("""{"topic":"t","partition":0,"offset":7,"timestamp":1,"valueBase64":"/w=="}""", true)]
    [InlineData("""{"partition":0,"offset":7,"timestamp":1,"key":"deleted"}""", true)]
    [InlineData("""{"records":[{"partition":0,"offset":7,"timestamp":1,"value":"v"}],"cursor":"c"}""", true)]
    [InlineData("""{"key":"temperature","value":21,"timestamp":1}""", false)]
    [InlineData("""{"partition":0,"offset":7,"timestamp":1,"disk":"sda"}""", false)]
    [InlineData("""{"records":[1,{"id":2}]}""", false)]
    [InlineData("""{"\ud800":1}""", false)]
    [InlineData("[1]", false)]
    [InlineData("text", false)]
    [InlineData("", false)]
    public void An_export_is_told_from_the_json_of_an_application(string line, bool expected) =>
        Assert.Equal(expected, JsonRecord.IsExport(Encoding.UTF8.GetBytes(line)));

    [Fact]
    public void Structured_values_keep_their_text()
    {
        ProducerRecord record = Parse("""{"value":{"price": 1.10},"headers":{"h":true}}""");
        Assert.Equal("""{"price": 1.10}"""u8.ToArray(), record.Value?.ToArray());
        Assert.Equal("true"u8.ToArray(), Assert.Single(record.Headers!).Value);
    }

    [Fact]
    public void A_subject_on_the_command_line_replaces_the_id_but_not_the_message()
    {
        byte[] line = """{"value":{},"valueSchemaId":7,"valueMessage":"M"}"""u8.ToArray();
        InputRecord template = new(new ProducerRecord { Topic = "t" }, Value: new(new(Subject: "s")));

        Assert.Equal(new(Subject: "s", Message: "M"), Assert.Single(JsonRecord.Parse(line, template)).Value?.Choice);
    }

    [Fact]
    public void Job_fields_replace_headers_and_yield_to_the_command_line()
    {
        byte[] line = [.. """{"headers":{"broker-ttl-ms":1},"groupId":"a","priority":9,"delayMs":5,"ttlMs":6}"""u8];
        InputRecord template = new(new ProducerRecord { Topic = "t" }.WithPriority(2));

        Assert.Equal(
            ["broker-priority=2", "broker-group-id=a", "broker-delay-ms=5", "broker-ttl-ms=6"],
            Assert.Single(JsonRecord.Parse(line, template)).Record.Headers!
                .Select(each => $"{each.Key}={Encoding.UTF8.GetString(each.Value!)}"));
    }

    private static ProducerRecord Parse(string line) =>
        Assert.Single(JsonRecord.Parse(Encoding.UTF8.GetBytes(line), new(new ProducerRecord { Topic = "t" }))).Record;
}
