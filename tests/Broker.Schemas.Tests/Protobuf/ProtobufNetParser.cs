extern alias ProtobufNet;

using Google.Protobuf.Reflection;
using Theirs = ProtobufNet::Google.Protobuf.Reflection;

namespace Broker.Schemas.Tests;

/// <summary>An independent parser of .proto text.</summary>
internal static class ProtobufNetParser
{
    public static FileDescriptorProto Parse(string text)
    {
        var set = new Theirs.FileDescriptorSet();
        set.Add("test.proto", true, new StringReader(text));
        set.Process();
        Assert.Empty(set.GetErrors().Where(error => error.IsError).Select(error => error.Message).ToList());
        using var stream = new MemoryStream();
        set.Serialize(Theirs.FileDescriptorSet.Serializer, stream, includeImports: false);
        return FileDescriptorSet.Parser.ParseFrom(stream.ToArray()).File.Single();
    }
}
