using LogBroker.Protocol;
using static LogBroker.Schemas.Tests.Samples;

namespace LogBroker.Schemas.Tests;

/// <summary>Registries store the equality keys, and compare those of requests with them. So a text must keep its key.</summary>
public sealed class StoredKeyTests
{
    [Theory]
    [InlineData(SchemaFormat.Avro, "a07c242f6efeaa5913d9406266a6e45545ad59530b6dffffd165d55f98d692f8")]
    [InlineData(SchemaFormat.Protobuf, "4fc7063c9781cba9e3e61d04c7a74eee8f3b6baf1c2718550af194b33db6d618")]
    [InlineData(SchemaFormat.Json, "22f4476860ee6950f079d84db33833f63c4dcbce2a4f1e8345ea8ec577bdac99")]
    public void The_equality_key_of_each_sample_schema_is_stable(SchemaFormat type, string key) =>
        Assert.Equal(key, ParsedSchema.Parse(type, Of(type).Text).EqualityKey(normalize: false));

    [Fact]
    public void Differences_that_a_look_up_ignores_still_change_the_equality_key()
    {
        Assert.Equal(
            "d4ba4ce601f7d7ff8c0d22fde22cd22d4eec833ddc241b0b276d813cd1c4194c",
            AvroOf("{'type':'array','items':'int','doc':'all'}").EqualityKey(normalize: false));
        Assert.Equal(
            "be80e3676447eb058f5efddd753923f0b1dc7f61f71bace5a3f9e1a4ebe378b4",
            ProtoOf("message M { map<string, double> a = 1 [(x) = 1.0]; message N {} }").EqualityKey(normalize: false));
    }
}
