// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.39;

import {ECDSA} from "@openzeppelin/contracts/utils/cryptography/ECDSA.sol";

/// @notice A compact signature (ERC-2098): the 64 bytes of a stake key, with the recovery bit as the top bit of `vs`.
struct Signature {
    bytes32 r;
    bytes32 vs;
}

struct SignedVote {
    /// The `v` of the vote: 1 or 2.
    uint8 format;
    /// The SHA-256 digest in the CID of the version.
    bytes32 version;
    /// Ignored in format 1.
    bytes32 votingSet;
    Signature signature;
}

/// @notice Two votes of one key for one height.
struct Evidence {
    /// The coordinates of the stake key.
    bytes32 x;
    bytes32 y;
    string model;
    uint64 height;
    SignedVote a;
    SignedVote b;
}

/// @notice The digests that stake keys sign, as in src/network/trust/votes/vote.ts.
library Votes {
    bytes32 private constant DOMAIN = keccak256(
        abi.encode(keccak256("EIP712Domain(string name,string version)"), keccak256("Murmuration"), keccak256("2"))
    );
    bytes32 private constant VOTE =
        keccak256("Vote(string network,string model,uint64 height,bytes32 version,bytes32 votingSet)");

    error NotEvidence();

    /// @dev Returns the key that voted twice in this network. Reverts if the evidence proves no such thing.
    function offender(Evidence calldata evidence, string memory network) internal pure returns (address key) {
        key = address(uint160(uint256(keccak256(abi.encode(evidence.x, evidence.y)))));
        require(evidence.a.version != evidence.b.version, NotEvidence());
        require(signer(_digest(evidence, evidence.a, network), evidence.a.signature) == key, NotEvidence());
        require(signer(_digest(evidence, evidence.b, network), evidence.b.signature) == key, NotEvidence());
    }

    /// @dev Reverts for a malformed signature, and for the second form of a valid one, with a high `s`.
    function signer(bytes32 digest, Signature calldata signature) internal pure returns (address) {
        return ECDSA.recover(digest, signature.r, signature.vs);
    }

    /// @dev The digest of format 2. `network` and `model` are the keccak256 of the names.
    function typedDigest(bytes32 network, bytes32 model, uint64 height, bytes32 version, bytes32 votingSet)
        internal
        pure
        returns (bytes32)
    {
        bytes32 vote = keccak256(abi.encode(VOTE, network, model, height, version, votingSet));
        return keccak256(abi.encodePacked(hex"1901", DOMAIN, vote));
    }

    function _digest(Evidence calldata evidence, SignedVote calldata vote, string memory network)
        private
        pure
        returns (bytes32)
    {
        if (vote.format == 2) {
            bytes32 model = keccak256(bytes(evidence.model));
            return typedDigest(keccak256(bytes(network)), model, evidence.height, vote.version, vote.votingSet);
        }
        require(vote.format == 1, NotEvidence());
        // DAG-CBOR sorts keys by length. The texts are built here, so that one version has only one spelling.
        bytes memory start = abi.encodePacked(
            "murmuration/vote/1\x00\xa6\x61v\x01\x63age",
            _head(0, evidence.height),
            "\x65model",
            _text(bytes(evidence.model))
        );
        bytes memory key = abi.encodePacked(uint256(evidence.y) & 1 == 0 ? hex"02" : hex"03", evidence.x);
        start = abi.encodePacked(start, "\x65voter", _text(_spell(key, 4, "0123456789abcdef")));
        bytes memory cid = _spell(abi.encodePacked(hex"01711220", vote.version), 5, "abcdefghijklmnopqrstuvwxyz234567");
        return sha256(abi.encodePacked(start, "\x67network", _text(bytes(network)), "\x67version\x78\x3bb", cid));
    }

    function _text(bytes memory text) private pure returns (bytes memory) {
        return abi.encodePacked(_head(0x60, text.length), text);
    }

    /// @dev The shortest CBOR head of a major type, which is given in its three high bits. `value` is below 2^64.
    function _head(uint8 major, uint256 value) private pure returns (bytes memory) {
        // forge-lint: disable-start(unsafe-typecast)
        if (value < 24) return abi.encodePacked(major | uint8(value));
        if (value < 2 ** 8) return abi.encodePacked(major | 24, uint8(value));
        if (value < 2 ** 16) return abi.encodePacked(major | 25, uint16(value));
        if (value < 2 ** 32) return abi.encodePacked(major | 26, uint32(value));
        return abi.encodePacked(major | 27, uint64(value));
        // forge-lint: disable-end(unsafe-typecast)
    }

    /// @dev Base 16 or 32 without padding: one letter for each group of `bits` bits.
    function _spell(bytes memory data, uint256 bits, bytes32 alphabet) private pure returns (bytes memory text) {
        text = new bytes((8 * data.length + bits - 1) / bits);
        unchecked {
            for (uint256 i; i < text.length; ++i) {
                uint256 index = i * bits / 8;
                uint256 pair = uint256(uint8(data[index])) << 8;
                if (index + 1 < data.length) pair |= uint8(data[index + 1]);
                text[i] = alphabet[(pair >> (16 - bits - i * bits % 8)) % 2 ** bits];
            }
        }
    }
}
